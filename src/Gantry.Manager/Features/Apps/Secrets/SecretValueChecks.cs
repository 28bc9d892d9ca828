using System.Text;
using Gantry.Compose;
using Gantry.Compose.Interpolation;
using Gantry.Compose.Reading;
using Gantry.Model.Stacks;

namespace Gantry.Manager.Features.Apps.Secrets;

/// <summary>Refuses a secret that would arrive empty, cut or still encrypted. No message has a part of a value. Pure.</summary>
internal static class SecretValueChecks
{
    private static readonly (string Start, string Meaning)[] Headers =
    [
        ("\0GITCRYPT\0", "still encrypted with git-crypt"),
        ("$ANSIBLE_VAULT;", "still encrypted with Ansible Vault"),
        ("age-encryption.org/", "still encrypted with age"),
        ("-----BEGIN AGE ENCRYPTED FILE", "still encrypted with age"),
        ("-----BEGIN PGP MESSAGE", "still encrypted with PGP"),
        ("version https://git-lfs.", "only a pointer of Git LFS"),
    ];

    /// <returns>Null if the value can be used.</returns>
    public static string? Validate(string name, byte[] value)
    {
        var text = Encoding.Latin1.GetString(value);
        var state =
            text.AsSpan().Trim(" \t\r\n").IsEmpty ? "empty"
            : SopsFile.HasCiphertext(text) ? "still encrypted with SOPS"
            : Array.Find(Headers, header => text.StartsWith(header.Start, StringComparison.Ordinal)).Meaning;
        return state is null
            ? null
            : $"The secret {name} is {state}. Give it its plain value. If that is intended, declare it in the compose file with `x-gantry: {{unchecked: true}}`.";
    }

    /// <summary>Reads one variable of an env file, which can refer only to its own earlier lines.</summary>
    /// <param name="content">The decrypted content of the file.</param>
    /// <returns>Null if a problem was added.</returns>
    public static byte[]? ReadVariable(BundleFile file, byte[] content, string name, List<string> problems)
    {
        var text = Encoding.UTF8.GetString(content);
        var parsed = DotenvParser.Parse(file.Path, text, _ => null);
        var problem =
            parsed.Problems is [var first, ..] ? DescribeSyntaxError(file, text, first)
            : parsed.CutValues.FirstOrDefault(cut => cut.Name == name) is { } found ? found.Describe()
            : parsed.Values.ContainsKey(name) ? null
            : $"The value of a secret is missing: {file.Path} does not set {name}.";
        if (problem is null)
            return Encoding.UTF8.GetBytes(parsed.Values[name]);
        if (!problems.Contains(problem))
            problems.Add(problem);
        return null;
    }

    // The parser's own message can quote a value. Only the names that SOPS leaves readable are safe.
    private static string DescribeSyntaxError(BundleFile file, string text, ComposeProblem problem)
    {
        var line = new BundleFile(file.Path, text.Split('\n').ElementAtOrDefault(problem.Line - 1) ?? "");
        var name = SopsFile.ListVariables(line).Intersect(SopsFile.ListVariables(file)).FirstOrDefault();
        return $"Cannot read {(name is null ? "" : $"the value of {name} in ")}line {problem.Line} of {file.Path}. Write it as NAME=value, close each quote, and put a value with a $ in single quotes.";
    }
}
