using System.Text;
using System.Text.Json;
using Gantry.Compose.LongForms;
using Gantry.Compose.Merging;
using Gantry.Compose.Reading;
using Gantry.Testing;
using Gantry.Testing.Compose;

namespace Gantry.UnitTests.Compose;

public sealed class MergeTests
{
    [Fact]
    [Trait(Tier.Name, Tier.System)]
    public void Merges_as_compose_go_does()
    {
        var corpus = Corpus.Find();
        Assert.SkipWhen(corpus is null, "The corpus is not here: set GANTRY_CORPUS.");

        var invalid = new StringBuilder();
        var count = 0;
        foreach (var test in corpus.Cases().EnumerateArray().Where(c => c.GetProperty("kind").GetString() == "merge3"))
        {
            count++;
            var yaml = test.GetProperty("yaml").EnumerateArray().Select(y => y.GetString()!).ToArray();
            var merged = Format(Merge(yaml[0], yaml[1]));
            var expected = Format(Merge(yaml[2]));
            if (merged != expected)
                invalid
                    .Append(test.GetProperty("test").GetString())
                    .Append(":\n--- is\n")
                    .Append(merged)
                    .Append("\n--- should be\n")
                    .Append(expected)
                    .Append('\n');
        }

        Assert.Equal(60, count);
        Assert.True(invalid.Length == 0, invalid.ToString());
    }

    [Theory]
    [InlineData("environment: [A=1, B=2]", "environment: {B: 3, C: }", "environment: {A: 1, B: 3, C: }")]
    [InlineData("environment: [A=1, B=2]", "environment: [A]", "environment: {A: , B: 2}")]
    [InlineData("labels: {a: 1, b: 2}", "labels: {a: }", "labels: {a: , b: 2}")]
    [InlineData("environment: {A: 1}", "environment: ", "environment: {A: 1}")]
    [InlineData("ports: ['0.0.0.0:80:80']", "ports: ['80:80']", "ports: ['80:80']")]
    [InlineData("ports: ['80:80', '81:81']", "ports: ['80:80', '82:82']", "ports: ['80:80', '81:81', '82:82']")]
    [InlineData("volumes: ['a:/x', 'b:/y']", "volumes: ['./c:/x/']", "volumes: ['./c:/x/', 'b:/y']")]
    [InlineData("command: [a, b]", "command: c d", "command: [c, d]")]
    [InlineData("command: [a, b]", "command: ", "command: [a, b]")]
    [InlineData(
        "healthcheck: {test: a, retries: 3}",
        "healthcheck: {test: [CMD, b]}",
        "healthcheck: {test: [CMD, b], retries: 3}"
    )]
    [InlineData(
        "logging: {driver: a, options: {x: 1}}",
        "logging: {driver: b, options: {y: 2}}",
        "logging: {driver: b, options: {y: 2}}"
    )]
    [InlineData(
        "logging: {options: {x: 1}}",
        "logging: {driver: b, options: {y: 2}}",
        "logging: {options: {x: 1, y: 2}, driver: b}"
    )]
    [InlineData(
        "ulimits: {nofile: {soft: 1, hard: 2}, nproc: 3}",
        "ulimits: {nofile: 5}",
        "ulimits: {nofile: 5, nproc: 3}"
    )]
    [InlineData(
        "depends_on: [a]",
        "depends_on: {b: {condition: service_healthy}}",
        "depends_on: {a: {condition: service_started, required: true}, b: {condition: service_healthy}}"
    )]
    [InlineData("networks: [a]", "networks: {b: {aliases: [x]}}", "networks: {a: , b: {aliases: [x]}}")]
    [InlineData(
        "extra_hosts: [a=1.1.1.1, a=1.1.1.2]",
        "extra_hosts: [a=1.1.1.1, b=1.1.1.3]",
        "extra_hosts: [a=1.1.1.1, a=1.1.1.2, b=1.1.1.3]"
    )]
    [InlineData("environment: {A: 1}", "environment: !reset null", "")]
    [InlineData("environment: {A: 1, B: 2}", "environment: {A: !reset null}", "environment: {B: 2}")]
    [InlineData("environment: {A: 1}", "environment: !override {B: 2}", "environment: {B: 2}")]
    [InlineData("ports: ['80:80']", "ports: !override ['81:81']", "ports: ['81:81']")]
    [InlineData("user: a", "user: !reset null", "")]
    public void Merges_services(string earlier, string later, string expected) =>
        Assert.Equal(Format(Merge(Service(expected))), Format(Merge(Service(earlier), Service(later))));

    [Fact]
    public void A_reset_removes_a_whole_service()
    {
        var merged = Merge("services: {a: {image: x}, b: {image: y}}", "services: {a: !reset {}}");

        Assert.Equal(Format(Merge("services: {b: {image: y}}")), Format(merged));
    }

    [Fact]
    public void Documents_of_one_file_merge_in_order()
    {
        var web = ComposeText
            .Read("services: {web: {image: a, user: x}}\n---\nservices: {web: {image: b}}\n")
            .Service();

        Assert.Equal(("b", "x"), (web.Container.Image, web.Container.User));
    }

    [Fact]
    public void Refuses_to_merge_incompatible_values()
    {
        var problem = Assert.Single(
            ComposeText.Read("services: {web: {image: a, ports: [80]}}", "services: {web: {ports: {a: b}}}").Problems(),
            p => p.Code == "merge_conflict"
        );

        Assert.Equal(("override1.yaml", 1), (problem.File, problem.Line));
        Assert.StartsWith("Cannot override services.web.ports", problem.Message, StringComparison.Ordinal);
    }

    private static string Service(string lines) =>
        lines.Length == 0 ? "services: {web: {image: i}}" : "services:\n  web:\n    image: i\n    " + lines;

    private static YamlNode.Mapping Merge(params string[] texts)
    {
        var problems = new ComposeProblemCollector();
        var merge = new YamlDocumentMerger(problems);
        YamlNode.Mapping? merged = null;
        foreach (var document in texts.SelectMany(t => YamlParser.Read("f", t, problems)!))
        {
            var whole = new LongSyntaxStage(problems).Apply((YamlNode.Mapping)document);
            merged = merged is null ? merge.NormalizeDocument(whole) : merge.Merge(merged, whole);
        }

        Assert.Equal([], problems.ToSortedList([]).Where(p => p.Severity is ProblemSeverity.Error));
        return merged!;
    }

    // Ignore the order of a host's addresses, because compose-go groups them by host.
    private static string Format(YamlMappingEntry entry) =>
        entry is { Key: "extra_hosts", Value: YamlNode.Sequence list }
            ? $"{entry.Key}: {Format(list with { Items = [.. list.Items.OrderBy(i => (i as YamlNode.Scalar)?.Text, StringComparer.Ordinal)] })}"
            : $"{entry.Key}: {Format(entry.Value)}";

    // Sorts members, because their order is irrelevant. Distinguishes a null member from an empty list.
    private static string Format(YamlNode node) =>
        node switch
        {
            YamlNode.Mapping map => "{"
                + string.Join(", ", map.Entries.OrderBy(e => e.Key, StringComparer.Ordinal).Select(Format))
                + "}",
            YamlNode.Sequence list => "[" + string.Join(", ", list.Items.Select(Format)) + "]",
            YamlNode.Scalar { Kind: ScalarKind.Null } => "null",
            YamlNode.Scalar scalar => JsonSerializer.Serialize(scalar.Text),
            _ => "",
        };
}
