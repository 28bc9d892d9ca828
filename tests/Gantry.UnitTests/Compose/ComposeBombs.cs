using System.Globalization;
using System.Text;
using Gantry.Model.Stacks;

namespace Gantry.UnitTests.Compose;

/// <summary>
/// Compose files made to cost time or memory. Tests check that they are refused.
/// </summary>
internal static class ComposeBombs
{
    private static readonly string LaughsFile =
        "x-0: &a0 [lol, lol, lol, lol, lol, lol, lol, lol, lol]\n"
        + string.Concat(Enumerable.Range(1, 11).Select(i => $"x-{i}: &a{i} [{Repeat($"*a{i - 1}, ", 9)}]\n"))
        + "services: {web: {image: a}}\n";

    private static readonly string Large =
        "services:\n  web:\n    image: a\n    labels: {"
        + string.Concat(Enumerable.Range(0, 20_000).Select(i => $"l{i}: v, "))
        + "}\n";

    // Each line holds the one before it twice, up to a mebibyte.
    private static readonly string Growing = Doubling(5_000);

    // Each line is too long by itself.
    private static readonly string TooLong =
        Doubling(10) + string.Concat(Enumerable.Range(0, 5_000).Select(i => $"B{i}=${{A10}}${{A10}}${{A10}}\n"));

    /// <summary>The names that <see cref="CreateText"/> takes, each with the code of the expected problem.</summary>
    public static IReadOnlyList<(string Name, string Code)> Texts { get; } =
    [
        ("billion laughs", "yaml_too_large"),
        ("quadratic aliases", "yaml_too_large"),
        ("deep lists", "yaml_too_deep"),
        ("deep mappings", "yaml_too_deep"),
        ("deep indentation", "yaml_too_deep"),
        ("a key of a mebibyte", "yaml_syntax"),
        ("a recursive anchor", "yaml_alias"),
        ("a recursive merge", "yaml_alias"),
        ("a merge of 200,000 maps", "yaml_too_large"),
        ("a merge of a large map", "yaml_too_large"),
        ("many problems", "unknown_key"),
        ("five mebibytes", "yaml_too_large"),
        ("a long text repeated", "yaml_too_large"),
        ("an unclosed quote", "yaml_syntax"),
        ("many documents", "yaml_too_large"),
        ("nested defaults", "interpolation_syntax"),
        ("unclosed defaults", "interpolation_syntax"),
        ("growing variables", "interpolation_too_large"),
        ("variables too long for one value", "interpolation_too_large"),
        ("many port ranges", "bad_port"),
        ("long numbers", "bad_number"),
        ("a chain of dependencies", "dependency_cycle"),
        ("many braces", "yaml_too_deep"),
        ("many anchors", "yaml_too_large"),
    ];

    /// <summary>Arguments for <see cref="CreateWithFile"/>, each with the code of the expected problem.</summary>
    public static IReadOnlyList<(string Text, string File, string Code)> NamedFiles { get; } =
    [
        ("include: [f]", LaughsFile, "yaml_too_large"),
        ("include: [{path: [f, f, f]}]", LaughsFile, "yaml_too_large"),
        ("services: {web: {extends: {file: f, service: web}}}", LaughsFile, "yaml_too_large"),
        ("include: [" + Repeat("f, ", 3_000) + "]", Large, "yaml_too_large"),
        (
            "services: {"
                + string.Concat(Enumerable.Range(0, 500).Select(i => $"s{i}: {{extends: {{file: f, service: web}}}}, "))
                + "}",
            Large,
            "yaml_too_large"
        ),
        ("include: [f]", "include: [f, f, f]\n", "include_cycle"),
        ("services: {web: {image: a, env_file: f}}", Growing, "interpolation_too_large"),
        ("services: {web: {image: a, label_file: f}}", Growing, "interpolation_too_large"),
        ("services: {web: {image: a, env_file: f}}", TooLong, "interpolation_too_large"),
        ("include: [{path: c, env_file: f}]", Growing, "interpolation_too_large"),
        ("include: [f]", "services: {web: {image: a, command: !!python/object:os.system ls}}", "yaml_tag"),
        (
            "services: {web: {extends: {file: f, service: web}}}",
            "services: {web: {image: !System.Diagnostics.Process {}}}",
            "yaml_tag"
        ),
    ];

    /// <summary>Creates a bundle whose only compose file is the bomb of this name.</summary>
    public static Bundle CreateText(string name) =>
        new(
            [new BundleFile("f", Bomb(name))],
            [],
            new Dictionary<string, string> { ["BIG"] = new('x', 1024 * 1024) },
            []
        );

    /// <summary>Creates a bundle whose compose file refers to the bomb by the name <c>f</c>.</summary>
    public static Bundle CreateWithFile(string text, string file) =>
        new([new BundleFile("compose.yaml", text)], [], new Dictionary<string, string>(), [])
        {
            ProjectDirectory = "/project",
            Files = [new BundleFile("f", file), new BundleFile("c", "services: {web: {image: a}}")],
        };

    private static string Bomb(string name) =>
        name switch
        {
            "billion laughs" => Laughs(),
            "quadratic aliases" => "x-a: &a [" + Repeat("b, ", 5_000) + "]\nx-b: [" + Repeat("*a, ", 5_000) + "]\n",
            "deep lists" => "x-a: " + new string('[', 10_000) + new string(']', 10_000),
            "deep mappings" => Repeat("{a: ", 10_000) + "1" + new string('}', 10_000),
            "deep indentation" => string.Concat(Enumerable.Range(0, 1_000).Select(i => new string(' ', i) + "a:\n")),
            "a key of a mebibyte" => new string('k', 1024 * 1024) + ": 1\n",
            "a recursive anchor" => "x-a: &a [*a]\n",
            "a recursive merge" => "x-a: &a\n  <<: *a\n",
            "a merge of 200,000 maps" => "x-a: &a {k: v, l: w}\nx-b:\n  <<: [" + Repeat("*a, ", 200_000) + "]\n",
            "a merge of a large map" => "x-a: &a {"
                + string.Concat(Enumerable.Range(0, 30_000).Select(i => $"k{i}: v, "))
                + "}\nx-b: ["
                + Repeat("{<<: *a}, ", 100)
                + "]\n",
            "many problems" => "services: {web: {image: a, "
                + string.Concat(Enumerable.Range(0, 20_000).Select(i => $"key{i}: v, "))
                + "}}\n",
            "five mebibytes" => "# " + new string('x', 5 * 1024 * 1024),
            "a long text repeated" => "x-a: &a "
                + new string('x', 1024 * 1024)
                + "\nx-b: ["
                + Repeat("*a, ", 1_000)
                + "]\n",
            "an unclosed quote" => "services: {web: {image: \"" + new string('x', 1024 * 1024),
            "many documents" => Repeat("--- a\n", 100_000),
            "nested defaults" => Web("hostname: " + Repeat("${A:-", 10_000) + new string('}', 10_000)),
            "unclosed defaults" => Web("hostname: \"" + Repeat("${A:-", 100_000) + "\""),
            "growing variables" => Web("labels: [" + Repeat("\"a=${BIG}${BIG}\", ", 1_000) + "]"),
            "variables too long for one value" => Web("labels: [" + Repeat("\"a=${BIG}${BIG}${BIG}\", ", 1_000) + "]"),
            "many port ranges" => Web("ports: [" + Repeat("1-65535:1-65535, ", 1_000) + "]"),
            "long numbers" => Web("scale: " + new string('9', 100_000) + "\n    cpus: " + new string('9', 100_000)),
            "a chain of dependencies" => "services:\n"
                + string.Concat(
                    Enumerable.Range(0, 2_000).Select(i => $"  s{i}: {{image: a, depends_on: [s{(i + 1) % 2_000}]}}\n")
                ),
            "many braces" => new string('{', 500_000),
            "many anchors" => "x-a: ["
                + string.Concat(Enumerable.Range(0, 150_000).Select(i => $"&a{i} b, *a{i}, *a{i}, *a{i}, "))
                + "]\n",
            _ => throw new ArgumentOutOfRangeException(nameof(name)),
        };

    private static string Laughs()
    {
        var text = new StringBuilder("x-0: &a0 [lol, lol, lol, lol, lol, lol, lol, lol, lol]\n");
        for (var i = 1; i < 12; i++)
            text.Append(CultureInfo.InvariantCulture, $"x-{i}: &a{i} [")
                .Insert(text.Length, $"*a{i - 1}, ", 9)
                .Append("]\n");
        return text.ToString();
    }

    private static string Web(string lines) => "services:\n  web:\n    image: a\n    " + lines + "\n";

    private static string Repeat(string text, int count) =>
        new StringBuilder(text.Length * count).Insert(0, text, count).ToString();

    private static string Doubling(int lines) =>
        "A0="
        + new string('x', 1024)
        + "\n"
        + string.Concat(
            Enumerable.Range(1, lines).Select(i => $"A{i}=${{A{Math.Min(i - 1, 9)}}}${{A{Math.Min(i - 1, 9)}}}\n")
        );
}
