using System.Text.RegularExpressions;

namespace Gantry.UnitTests.Architecture;

/// <summary>
/// Checks that each document in docs/flows has a scenario of the same name, which names the relevant code.
/// </summary>
public sealed partial class FlowTests
{
    [Fact]
    public void Every_flow_has_a_scenario_with_the_same_name()
    {
        var flows = Directory
            .GetFiles(Path.Combine(SourceTreeTests.Root(), "docs", "flows"), "*.md")
            .Select(f => Path.GetFileNameWithoutExtension(f))
            .ToList();

        Assert.Contains("node-lost", flows);
        Assert.All(flows, flow =>
            Assert.True(
                File.Exists(
                    Path.Combine(
                        SourceTreeTests.Root(),
                        "tests",
                        "Gantry.UnitTests",
                        "Scenarios",
                        "Files",
                        $"{flow}.txt"
                    )
                ),
                $"docs/flows/{flow}.md has no scenario {flow}.txt"
            )
        );
    }

    [Fact]
    public void Every_type_that_a_flow_names_is_in_the_source()
    {
        var types = Directory
            .GetFiles(Path.Combine(SourceTreeTests.Root(), "src"), "*.cs", SearchOption.AllDirectories)
            .Concat(
                Directory.GetFiles(
                    Path.Combine(SourceTreeTests.Root(), "tests"),
                    "*Tests.cs",
                    SearchOption.AllDirectories
                )
            )
            .SelectMany(f => SourceTreeTests.TopLevelType().Matches(File.ReadAllText(f)).Select(m => m.Groups[1].Value))
            .ToHashSet();

        foreach (var flow in Directory.GetFiles(Path.Combine(SourceTreeTests.Root(), "docs", "flows"), "*.md"))
        {
            var named = TypeName().Matches(File.ReadAllText(flow)).Select(m => m.Groups[1].Value).Distinct();
            Assert.All(named, name =>
                Assert.True(
                    types.Contains(name) || Known.Contains(name),
                    $"{Path.GetFileName(flow)} names {name}, which is nowhere"
                )
            );
        }
    }

    // Member names that the documents mention without their type.
    private static readonly HashSet<string> Known = ["LostAt", "RestartGrace"];

    [GeneratedRegex(@"`([A-Z][a-z]+[A-Z][A-Za-z]+)(?:\.[A-Za-z]+)?`")]
    private static partial Regex TypeName();
}
