using System.Text.RegularExpressions;
using Gantry.Model.Stacks;

namespace Gantry.Compose;

/// <summary>Recognizes the files that SOPS has encrypted. source: https://getsops.io/docs/#encryption-protocol</summary>
public static partial class SopsFile
{
    public const string Dotenv = "dotenv";

    /// <summary>Any encrypted value counts, so that a file which has lost its metadata is not taken for plain text.</summary>
    /// <returns>The value for the <c>--input-type</c> of sops; null if the file is not encrypted.</returns>
    public static string? FindFormat(BundleFile file) =>
        file.IsBase64 ? null
        : DotenvValueRegex().IsMatch(file.Content) ? Dotenv
        : !ValueRegex().IsMatch(file.Content) ? null
        : file.Content.Contains("\n[sops]", StringComparison.Ordinal) ? "ini"
        : !file.Content.StartsWith('{') ? "yaml"
        // Any other content is wrapped in JSON. Like sops, tell the two apart by the name.
        : file.Path.EndsWith(".json", StringComparison.Ordinal) ? "json"
        : "binary";

    /// <summary>Lists the variables of an encrypted env file, whose names are not encrypted.</summary>
    public static IEnumerable<string> ListVariables(BundleFile file) =>
        VariableRegex().Matches(file.Content).Select(match => match.Groups[1].Value);

    /// <summary>Whether the text has a value that SOPS has encrypted.</summary>
    public static bool HasCiphertext(string text) => text.Contains("ENC[AES256_GCM,data:", StringComparison.Ordinal);

    /// <summary>Whether the text has the checksum that SOPS writes near the end of each file.</summary>
    public static bool HasMetadata(string text) => MacRegex().IsMatch(text);

    /// <summary>Says why the variable of an encrypted file cannot be interpolated.</summary>
    public static string DescribeUnusable(string variable, string file) =>
        $"The variable {variable} is encrypted in {file}, so it cannot be used in ${{…}} or passed on by its name. Remove that use, and give the service `env_file: {file}`, or move the variable to a plain file.";

    [GeneratedRegex("""mac"? *[:=] *"?ENC\[AES256_GCM,data:""")]
    private static partial Regex MacRegex();

    [GeneratedRegex(@"^[\w.-]+=ENC\[AES256_GCM,data:", RegexOptions.Multiline)]
    private static partial Regex DotenvValueRegex();

    [GeneratedRegex("""[:=] *"?ENC\[AES256_GCM,data:""")]
    private static partial Regex ValueRegex();

    [GeneratedRegex(@"^(?!sops_)(?:export +)?([\w.-]+) *=", RegexOptions.Multiline)]
    private static partial Regex VariableRegex();
}
