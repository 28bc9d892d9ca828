using Gantry.Compose;
using Gantry.Compose.Mapping;
using Gantry.Model.Stacks;
using Gantry.Testing;
using Gantry.Testing.Compose;
using Gantry.Wire;

namespace Gantry.UnitTests.Compose;

/// <summary>Tests that every key that is accepted reaches the model, or is listed here with the reason.</summary>
public sealed class ComposeKeyTests
{
    private const string Not = "NOT ";

    // Keys that are accepted but intentionally not stored in the model.
    private static readonly string[] WithoutTrace =
    [
        ".version", // obsolete: a warning says that it has no effect
        "services.*.attach", // a warning says that it has no effect
        "services.*.develop", // a warning says that it has no effect
        "services.*.volumes[].consistency", // a warning says that it has no effect
        "networks.*.enable_ipv4", // only true is accepted, which is the default
        "networks.*.ipam.driver", // only "default" is accepted, which changes nothing
    ];

    public static TheoryData<string, string, string> Table => [.. ComposeKeyRows.All];

    [Fact]
    public void Every_accepted_key_has_a_test_case() =>
        Assert.Equal(
            SupportedComposeKeys
                .Tables.SelectMany(t => t.Keys.Select(k => $"{t.Place}.{k}"))
                .Order(StringComparer.Ordinal),
            ComposeKeyRows.All.Select(r => r.Key).Concat(WithoutTrace).Order(StringComparer.Ordinal)
        );

    [Theory]
    [MemberData(nameof(Table))]
    public void An_accepted_key_reaches_the_model(string key, string written, string held)
    {
        var model = JsonWithoutDefaults.Write(Read(written).AssertAccepted());

        var without = JsonWithoutDefaults.Write(Read("").AssertAccepted());
        if (held.StartsWith(Not, StringComparison.Ordinal))
            (model, without, held) = (without, model, held[Not.Length..]);
        Assert.Contains(held, model, StringComparison.Ordinal);
        if (key is not ".name")
            Assert.DoesNotContain(held, without, StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Table))]
    public void Config_output_parses_to_the_same_stack(string key, string written, string held)
    {
        var stack = Read(written).AssertAccepted();
        Assert.NotEqual(key, held);

        foreach (var format in new[] { ComposeOutputFormat.Yaml, ComposeOutputFormat.Json })
        {
            var again = ComposeReader
                .Read(null, ComposeText.Bundle(ComposeFileWriter.Write(stack, format)))
                .AssertAccepted();
            Assert.Equal(JsonWithoutDefaults.Write(stack), JsonWithoutDefaults.Write(again));
        }
    }

    public static IEnumerable<string> Texts() => ComposeKeyRows.All.Select(r => BuildCompose(r.Written));

    private static ComposeReadResult Read(string rawText) =>
        ComposeReader.Read(
            "s",
            ComposeText.Bundle(BuildCompose(rawText)) with
            {
                Files =
                [
                    new BundleFile("web.env", "FROM_FILE=1\n"),
                    new BundleFile("ca.pem", TestCertificate.Create("web.test").Chain),
                    new BundleFile("raw.env", "RAW=\"$X\"\n"),
                    new BundleFile("base/base.yaml", "services: {b: {image: b, user: from-base}}"),
                    new BundleFile(
                        "base/env.yaml",
                        "services: {b: {image: b, user: '${FROM_FILE-}', volumes: ['./data:/d']}}"
                    ),
                ],
            }
        );

    private static string BuildCompose(string rawText)
    {
        var lines = rawText.Split('\n');
        var service = lines.Where(l => !l.StartsWith("FILE ", StringComparison.Ordinal)).Select(l => "    " + l);
        var file = lines
            .Where(l => l.StartsWith("FILE ", StringComparison.Ordinal))
            .Select(l => l["FILE ".Length..])
            .ToList();
        var hasServices = file.Exists(l => l.StartsWith("services: ", StringComparison.Ordinal));
        return $"services:\n  db: {{image: d}}\n  web:\n    image: w\n{string.Join('\n', service)}\n{(hasServices ? "---\n" : "")}{string.Join('\n', file)}\n";
    }
}
