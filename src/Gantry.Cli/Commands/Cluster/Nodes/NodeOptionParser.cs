using System.Text.RegularExpressions;
using Gantry.Cli.Output;

namespace Gantry.Cli.Commands.Cluster.Nodes;

/// <summary>Parses the options that <c>gantry node add</c> and <c>gantry worker</c> share.</summary>
internal static partial class NodeOptionParser
{
    /// <exception cref="CliException">The value is not a valid address; the message names the option.</exception>
    public static Uri ParseManagerAddress(string option, string text)
    {
        var whole = text.Contains("://", StringComparison.Ordinal) ? text : $"https://{text}";
        return
            Uri.TryCreate(whole, UriKind.Absolute, out var address)
            && address.Scheme == Uri.UriSchemeHttps
            && address.AbsolutePath == "/"
            ? address
            : throw CliException.CreateUsageError(
                $"{option} '{text}' is not a valid manager address.",
                "Use an address such as https://192.0.2.1:4000. 'gantry node token create' prints the correct one."
            );
    }

    /// <exception cref="CliException">The text is not a valid node name.</exception>
    public static string ParseName(string text) =>
        GetNameRegex().IsMatch(text)
            ? text
            : throw new CliException(
                ExitCode.Usage,
                $"--name '{text}' is not a valid node name.",
                "Use at most 63 letters, digits, '.', '_' and '-', starting and ending with a letter or digit."
            );

    [GeneratedRegex(@"\A[A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?\z")]
    private static partial Regex GetNameRegex();
}
