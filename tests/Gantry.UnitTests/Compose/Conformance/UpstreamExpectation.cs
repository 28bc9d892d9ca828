using System.Globalization;
using Gantry.Model.Stacks;
using Gantry.Testing.Compose;

namespace Gantry.UnitTests.Compose.Conformance;

/// <summary>The expected result of a compose-go test case: one paragraph of <c>upstream.txt</c>.</summary>
/// <remarks>
/// <code>
/// FILE TEST N[+N] [NAME=value] [%s=value] [path@N]
///   file PATH TEXT    adds a file (\n is a line break)
///   over TEXT         adds an override file
///   PLACE = JSON | PLACE absent | refused CODE | same as N
/// </code>
/// <c>N</c> selects a YAML snippet of the test, and <c>0+1</c> merges 1 over 0. <c>NAME=value</c> sets a variable,
/// <c>%s=value</c> fills the placeholder, and <c>path@N</c> adds snippet N as a file.
/// </remarks>
internal sealed record UpstreamExpectation(string Test, string TextIndexes, Bundle Bundle, IReadOnlyList<string> Lines)
{
    private const string FilePrefix = "file ";
    private const string OverPrefix = "over ";
    private const string Placeholder = "%s";

    /// <param name="texts">The texts of each case, by test file and test name.</param>
    public static UpstreamExpectation Parse(string paragraph, IReadOnlyDictionary<string, IReadOnlyList<string>> texts)
    {
        var lines = paragraph.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        var words = lines[0].Split(' ');
        var test = $"{words[0]} {words[1]}";
        Assert.True(texts.TryGetValue(test, out var caseTexts), $"{test} is not a compose-go test case.");

        var options = words.Skip(3).ToList();
        var extraFiles = options
            .Where(o => o.Contains('@'))
            .Select(o => o.Split('@'))
            .Select(o => new BundleFile(o[0], caseTexts[ParseIndex(o[1])]));
        var inline = FilterByPrefix(lines, FilePrefix)
            .Select(l => l.Split(' ', 2))
            .Select(l => new BundleFile(l[0], l[1].Replace("\\n", "\n", StringComparison.Ordinal)));
        var over = FilterByPrefix(lines, OverPrefix).Select(l => new BundleFile("over.yaml", l));
        var variables = options
            .Where(o => !o.Contains('@'))
            .Select(o => o.Split('=', 2))
            .ToDictionary(o => o[0], o => o[1]);
        var substitutedTexts = variables.Remove(Placeholder, out var placeholderValue)
            ? [.. caseTexts.Select(t => t.Replace(Placeholder, placeholderValue, StringComparison.Ordinal))]
            : caseTexts;
        var bundle = CreateBundle(substitutedTexts, words[2]);
        return new UpstreamExpectation(
            test,
            words[2],
            bundle with
            {
                ComposeFiles = [.. bundle.ComposeFiles, .. over],
                Files = [.. extraFiles, .. inline],
                Variables = variables,
            },
            [
                .. lines
                    .Skip(1)
                    .Where(l =>
                        !l.StartsWith(FilePrefix, StringComparison.Ordinal)
                        && !l.StartsWith(OverPrefix, StringComparison.Ordinal)
                    ),
            ]
        );
    }

    /// <param name="numbers"><c>0</c>, or <c>0+1</c> for several.</param>
    public static Bundle CreateBundle(IReadOnlyList<string> texts, string numbers) =>
        ComposeText.Bundle("") with
        {
            ComposeFiles =
            [
                .. numbers.Split('+').Select(n => new BundleFile($"compose{n}.yaml", texts[ParseIndex(n)])),
            ],
            Profiles = ["*"],
        };

    private static IEnumerable<string> FilterByPrefix(IEnumerable<string> lines, string prefix) =>
        lines.Where(l => l.StartsWith(prefix, StringComparison.Ordinal)).Select(l => l[prefix.Length..]);

    private static int ParseIndex(string text) => int.Parse(text, CultureInfo.InvariantCulture);
}
