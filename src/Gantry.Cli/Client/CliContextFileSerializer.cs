using System.Text;
using System.Text.Json;
using Gantry.Cli.Output;

namespace Gantry.Cli.Client;

/// <summary>
/// Writes and parses the context file: a small, strict subset of YAML. A YAML library would slow down the start of
/// every command, and only this program writes the file.
/// </summary>
internal static class CliContextFileSerializer
{
    private const string Header =
        "# Servers and tokens of the gantry command. Managed with 'gantry context'. Do not share this file: it contains tokens.\n";

    public static string Write(CliContextFileContent set)
    {
        var text = new StringBuilder(Header);
        if (set.Current is { } current)
            text.Append("current: ").Append(Quote(current)).Append('\n');
        if (set.Contexts.Count > 0)
            text.Append("contexts:\n");
        foreach (var context in set.Contexts)
        {
            text.Append("  - name: ").Append(Quote(context.Name)).Append("\n    addresses:\n");
            foreach (var address in context.Addresses)
                text.Append("      - ").Append(Quote(address)).Append('\n');
            if (context.Managers.Count > 0)
                text.Append("    managers: ").Append(Quote(string.Join(',', context.Managers))).Append('\n');
            if (context.Token is { } token)
                text.Append("    token: ").Append(Quote(token)).Append('\n');
            if (context.CertificateAuthority is { } authority)
            {
                text.Append("    ca: |\n");
                foreach (var line in authority.ReplaceLineEndings("\n").TrimEnd('\n').Split('\n'))
                    text.Append("      ").Append(line).Append('\n');
            }
        }

        return text.ToString();
    }

    /// <exception cref="CliException">A line is invalid; the message quotes it.</exception>
    public static CliContextFileContent Parse(string text, string path) => new CliContextFileReader(path).Read(text);

    private static string Quote(string value)
    {
        var isPlain =
            value.Length > 0
            && char.IsAsciiLetter(value[0])
            && value.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-' or '/' or ':')
            && value is not ("true" or "false" or "null" or "yes" or "no" or "on" or "off")
            && !value.EndsWith(':');
        return isPlain ? value : $"\"{JsonEncodedText.Encode(value)}\"";
    }
}
