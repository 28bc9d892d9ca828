using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using Gantry.Compose;
using Gantry.Compose.Reading;
using Gantry.Model.Stacks;
using Gantry.Testing;
using Gantry.Testing.Compose;

namespace Gantry.UnitTests.Compose.Conformance;

/// <summary>Runs compose-go's loader test cases. Templates, dotenv files and short forms have separate tests.</summary>
[Trait(Tier.Name, Tier.System)]
public sealed class UpstreamTests(ITestOutputHelper output)
{
    private const int MinExpectations = 293;

    // The other cases are tested by hand, or are not valid files on their own.
    private const int MinCases = 257;

    // Tables of inputs without a compose file around them: their expected values stand in these tests.
    private static readonly string[] ByHand =
    [
        "dotenv/",
        "template/",
        "format/",
        "types/",
        "interpolation/",
        "transform/envfile_test.go",
        "loader/validate_test.go",
    ];

    // Intentional differences: Gantry ignores a key without a value, and names an unnamed stack after its folder.
    private static readonly string[] Otherwise =
    [
        "loader/loader_test.go TestLoadSSHWithoutValueInBuildConfig",
        "loader/loader_test.go TestLoadEmptyContent_MissingProject",
    ];

    private static readonly string[] Sections =
    [
        "name",
        "services",
        "networks",
        "volumes",
        "secrets",
        "configs",
        "include",
    ];

    [Fact]
    public void Cases_give_what_compose_go_expects()
    {
        var cases = Texts();
        var invalid = new List<string>();
        var paragraphs = File.ReadAllText(GetSiblingPath("upstream.txt"))
            .Split("\n\n")
            .Where(p => !p.StartsWith('#') && p.Length > 0)
            .ToList();
        foreach (var expectation in paragraphs.Select(p => UpstreamExpectation.Parse(p, cases)))
            invalid.AddRange(
                Wrong(expectation, cases).Select(w => $"{expectation.Test} {expectation.TextIndexes}: {w}")
            );

        output.WriteLine($"{paragraphs.Count} expectations.");
        Assert.True(invalid.Count == 0, string.Join('\n', invalid));
        Assert.True(
            paragraphs.Count >= MinExpectations,
            $"{paragraphs.Count} expectations, fewer than {MinExpectations} before."
        );
    }

    [Fact]
    public void Every_case_has_an_expected_result_or_is_listed_as_an_exception()
    {
        var cases = Texts().Keys.ToList();
        var expected = ReadExpected().Select(GetCase).Where(c => cases.Contains(c)).ToHashSet();
        var byHand = cases.Where(IsByHand).ToHashSet();
        var rejected = ReasonedList.Read("upstream-refused.txt").Keys.Select(GetCase).Except(expected).ToHashSet();

        var silent = cases.Except(expected).Except(byHand).Except(rejected).Order(StringComparer.Ordinal).ToList();

        output.WriteLine(
            $"Of {cases.Count} cases {expected.Count} have upstream's result, {byHand.Count} are asked by hand, {rejected.Count} are refused for a reason, {silent.Count} are read alone."
        );
        Assert.Equal(Otherwise.Order(StringComparer.Ordinal), silent);
        Assert.True(
            expected.Count >= MinCases,
            $"{expected.Count} cases have upstream's result, fewer than {MinCases} before."
        );
    }

    /// <summary>
    /// Each text of a case that compose-go loads is read, or upstream-refused.txt says why it is not. Many are
    /// fragments without an image, and read there without the check for one.
    /// </summary>
    [Fact]
    public void Texts_are_read_and_refused_as_compose_go_does()
    {
        var expected = ReadExpected().ToHashSet();
        var found = new List<string>();
        var read = 0;
        foreach (var (test, texts) in Texts().Where(t => !IsByHand(t.Key)))
        {
            for (var i = 0; i < texts.Count; i++)
            {
                if (!IsComposeText(texts[i]) || expected.Contains($"{test} {i}"))
                    continue;
                read++;
                found.AddRange(
                    Errors(UpstreamExpectation.CreateBundle(texts, $"{i}"))
                        .Select(e => $"{test} {i} {e.Code}")
                        .Distinct()
                );
            }
        }

        output.WriteLine($"{read} texts.");
        ReasonedList.AssertIs("upstream-refused.txt", found);
    }

    // Returns the cases that have expectations in upstream.txt, as `file test number`.
    private static IEnumerable<string> ReadExpected() =>
        File.ReadAllText(GetSiblingPath("upstream.txt"))
            .Split("\n\n")
            .Select(p => p.Split('\n')[0].Split(' '))
            .Where(w => w.Length > 2 && w[0] != "#")
            .SelectMany(w => w[2].Split('+').Select(n => $"{w[0]} {w[1]} {n}"));

    private static string GetCase(string entry) => string.Join(' ', entry.Split(' ').Take(2));

    private static bool IsByHand(string test) => ByHand.Any(h => test.StartsWith(h, StringComparison.Ordinal));

    private static IEnumerable<string> Wrong(
        UpstreamExpectation expectation,
        Dictionary<string, IReadOnlyList<string>> cases
    )
    {
        var errors = Errors(expectation.Bundle).Select(e => e.Code).Distinct().ToList();
        foreach (var line in expectation.Lines)
        {
            var words = line.Split(' ', 3);
            var problem = words switch
            {
                ["refused", var code] => errors.Contains(code)
                    ? null
                    : $"is not refused with {code} but with {string.Join(", ", errors)}",
                ["same", "as", var other] => Same(
                    expectation.Bundle,
                    UpstreamExpectation.CreateBundle(cases[expectation.Test], other)
                ),
                _ when errors.Count > 0 => $"is refused with {string.Join(", ", errors)}",
                [var place, "absent"] => At(Config(expectation.Bundle), place) is { } there
                    ? $"{place} is {there.ToJsonString()}"
                    : null,
                [var place, "=", var json] => At(Config(expectation.Bundle), place) is var value
                && JsonNode.DeepEquals(value, JsonNode.Parse(json))
                    ? null
                    : $"{place} is {value?.ToJsonString() ?? "absent"}, not {json}",
                _ => $"there is no rule for: {line}",
            };
            if (problem is not null)
                yield return problem;
        }
    }

    // Compares the models of two bundles, ignoring any validation errors.
    private static string? Same(Bundle bundle, Bundle other)
    {
        var (own, should) = (Config(bundle).ToJsonString(), Config(other).ToJsonString());
        return own == should ? null : $"is\n{own}\nand should be\n{should}";
    }

    private static JsonNode? At(JsonNode node, string place) =>
        place
            .Split('/')
            .Aggregate((JsonNode?)node, (at, key) => at switch
                {
                    JsonObject map => map[key],
                    JsonArray list => int.TryParse(key, out var index) && index < list.Count ? list[index] : null,
                    _ => null,
                });

    private static JsonNode Config(Bundle bundle) =>
        JsonNode.Parse(
            ComposeFileWriter.Write(
                new ComposeReadPipeline(bundle, new ComposeProblemCollector()).Run(null)!.WithAbsoluteSources(),
                ComposeOutputFormat.Json
            )
        )!;

    private static List<ComposeProblem> Errors(Bundle bundle) =>
        [
            .. ComposeReader
                .Read(null, bundle)
                .Problems()
                .Where(p => p.Severity is ProblemSeverity.Error && p.Code is not "no_image"),
        ];

    private static bool IsComposeText(string text) =>
        YamlParser.Read("", text, new ComposeProblemCollector()) is not { } documents
        || documents.OfType<YamlNode.Mapping>().Any(d => d.Entries.Any(e => Sections.Contains(e.Key)));

    private static Dictionary<string, IReadOnlyList<string>> Texts()
    {
        var corpus = Corpus.Find();
        Assert.SkipWhen(corpus is null, "The corpus is not here: set GANTRY_CORPUS.");

        return corpus
            .Cases()
            .EnumerateArray()
            .Where(c => c.GetProperty("kind").GetString() != "merge3")
            .ToDictionary(
                c => $"{c.GetProperty("source")} {c.GetProperty("test")}",
                c => (IReadOnlyList<string>)[.. c.GetProperty("yaml").EnumerateArray().Select(y => y.GetString()!)]
            );
    }

    private static string GetSiblingPath(string name, [CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, name);
}
