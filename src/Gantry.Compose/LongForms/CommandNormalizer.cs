using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Services;

namespace Gantry.Compose.LongForms;

/// <summary>Converts commands written as one text to a list.</summary>
internal static class CommandNormalizer
{
    /// <summary>
    /// Splits a command as a shell would. An empty text gives an empty list, which clears the image's command.
    /// </summary>
    public static YamlNode ToWords(YamlValue value)
    {
        if (value.Node is not YamlNode.Scalar { Kind: ScalarKind.Text } scalar)
            return value.Node;
        if (ShellWordSplitter.Split(scalar.Text) is { } words)
            return new YamlNode.Sequence(
                value.Position,
                [.. words.Select(w => YamlNode.CreateText(value.Position, w))]
            );
        value.ReportError(
            "bad_command",
            $"{value.Path} has an unclosed quote.",
            "Close the quote, or write the command as a list."
        );
        return new YamlNode.Sequence(value.Position, []);
    }

    public static YamlNode ToHealthTest(YamlValue value) =>
        value.Node is YamlNode.Scalar { Kind: ScalarKind.Text } scalar
            ? new YamlNode.Sequence(value.Position, [YamlNode.CreateText(value.Position, "CMD-SHELL"), scalar])
            : value.Node;
}
