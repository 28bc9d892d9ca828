using Gantry.Compose.Manifests;

namespace Gantry.UnitTests.Compose;

public sealed class ManifestReaderTests
{
    [Fact]
    public void Entries_come_after_those_they_depend_on()
    {
        const string Text = """
            manifest: lab
            stacks: {web: {file: a.yaml, depends_on: [stack/db]}, db: {file: b.yaml}}
            volumes: {media: {node: two}}
            nodes: {two: {ssh: root@two.test}}
            """;

        var manifest = ManifestReader.Read("infra.yaml", Text, out _);

        Assert.Equal(
            ["node/two", "volume/media", "stack/db", "stack/web"],
            manifest?.Entries.Select(entry => entry.Subject)
        );
    }

    [Theory]
    [InlineData("services: {}", "not a manifest")]
    [InlineData("{manifest: a, volumes: {v: {node: n, size: 1}}}", "size")]
    [InlineData("{manifest: a, volumes: {v: {}}}", "node")]
    [InlineData("{manifest: a, volumes: {v: {node: n, depends_on: [s3/x]}}}", "not in this manifest")]
    [InlineData(
        "{manifest: a, nodes: {n: {depends_on: [volume/v]}}, volumes: {v: {node: n}}}",
        "node/n -> volume/v -> node/n"
    )]
    public void An_invalid_manifest_is_refused_with_the_reason(string text, string reason)
    {
        Assert.Null(ManifestReader.Read("infra.yaml", text, out var problems));
        Assert.Contains(problems, problem => problem.Message.Contains(reason, StringComparison.Ordinal));
    }
}
