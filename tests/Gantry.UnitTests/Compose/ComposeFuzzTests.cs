using System.Globalization;
using Gantry.Compose;
using Gantry.Compose.Reading;
using Gantry.Model.Stacks;
using Gantry.Testing.Compose;

namespace Gantry.UnitTests.Compose;

/// <summary>
/// Tests that randomly corrupted files yield a stack or a list of problems, without exceptions or excessive work.
/// </summary>
public sealed class ComposeFuzzTests
{
    // Work is counted in allocated bytes, which are the same on every machine.
    private const long MaxAllocatedBytes = 100 << 20;

    // ./dev test-long fuzz sets it to 200,000.
    private static readonly int Count = int.Parse(
        Environment.GetEnvironmentVariable("GANTRY_FUZZ") ?? "2000",
        CultureInfo.InvariantCulture
    );

    private static readonly string[] Pieces =
    [
        "\n",
        ":",
        " ",
        "  ",
        "- ",
        "\t",
        "{",
        "}",
        "[",
        "]",
        "&a ",
        "*a",
        "<<: *a",
        "!reset ",
        "!override ",
        "!x ",
        "|\n",
        ">-\n",
        "\"",
        "'",
        "#",
        "$",
        "${",
        "${A:-",
        "$$",
        "~",
        "null",
        "true",
        "-1",
        "0",
        "99999999999999999999",
        "1e400",
        "0x",
        ".",
        "..",
        "/",
        "\\",
        "\0",
        "\uFEFF",
        "\u2028",
        "😀",
        "\r",
        "%YAML 1.1\n",
        "---\n",
        "...\n",
        "? ",
        "services",
        "image",
        "ports",
        "volumes",
        "networks",
        "deploy",
        "depends_on",
        "healthcheck",
        "test",
        "8000-9000:80",
        "a:b:c:d",
        "::",
        "1m30s",
        "x-gantry",
        "external: true",
    ];

    [Fact]
    public void Damaged_files_give_a_stack_or_problems()
    {
        // Report the first few failures, which are more informative than only one.
        const int mostTold = 5;

        var random = new Random(20261121);
        var seeds = Seeds();
        var failures = new List<string>();
        for (var i = 0; i < Count && failures.Count < mostTold; i++)
        {
            var text = Damage(seeds[random.Next(seeds.Count)], seeds, random);
            var bundle = CreateBundle(text, seeds, random);
            try
            {
                Check(bundle);
            }
            catch (Exception ex)
            {
                failures.Add($"Text {i} gave {ex}\n{text}\n{string.Join('\n', bundle.Files)}");
            }
        }

        if (failures.Count > 0)
            Assert.Fail(string.Join("\n\n", failures));
    }

    private static void Check(Bundle bundle)
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        var result = ComposeReader.Read("s", bundle);
        ComposeProblemFormatter.Write(result.Problems(), bundle);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, MaxAllocatedBytes);
        ComposeFileReferences.Collect(bundle.ComposeFiles, bundle.Variables);
        MergedComposeProject.Read("s", bundle, interpolates: false, out _)?.Write(ComposeOutputFormat.Yaml);

        if (result is not ComposeReadResult.ValidStack accepted)
            return;
        var written = ComposeText.Bundle(ComposeFileWriter.Write(accepted.Stack, ComposeOutputFormat.Yaml));
        if (ComposeReader.Read(null, written) is ComposeReadResult.ValidationFailure failure)
            Assert.Fail($"What config writes is refused:\n{ComposeProblemFormatter.Write(failure.Problems, written)}");
    }

    // Other files of the project are damaged, too, and the text names them.
    private static Bundle CreateBundle(string text, List<string> seeds, Random random)
    {
        var bundle = ComposeText.Bundle(text);
        if (random.Next(4) > 0)
            return bundle;
        string[] names = ["base.yaml", "base/base.yaml", "docker-compose-base.yml", "web.env", ".env", "compose.yaml"];
        return bundle with
        {
            ComposeFiles =
            [
                new BundleFile(
                    "compose.yaml",
                    random.Next(2) == 0
                        ? text
                        : $"include: [base.yaml, {{path: base/base.yaml, env_file: web.env}}]\n{text}"
                ),
            ],
            Files =
            [
                .. names.Select(n => new BundleFile(
                    n,
                    Damage(
                        n.EndsWith(".env", StringComparison.Ordinal)
                            ? "A=1\nB=${A:-x}\n"
                            : seeds[random.Next(seeds.Count)],
                        seeds,
                        random
                    )
                )),
            ],
        };
    }

    private static List<string> Seeds()
    {
        var own = ComposeKeyTests.Texts().ToList();
        var corpus = Corpus.Find();
        return corpus is null
            ? own
            : [.. own, .. corpus.Files().Select(f => f.Bundle.ComposeFiles[0].Content).Where(t => t.Length < 6_000)];
    }

    private static string Damage(string text, List<string> seeds, Random random)
    {
        for (var i = random.Next(1, 6); i > 0; i--)
        {
            var index = random.Next(text.Length + 1);
            var length = Math.Min(random.Next(1, 12), text.Length - index);
            var other = seeds[random.Next(seeds.Count)];
            text = random.Next(5) switch
            {
                0 => text.Insert(index, Pieces[random.Next(Pieces.Length)]),
                1 => text.Remove(index, length),
                2 => text[..index] + Pieces[random.Next(Pieces.Length)] + text[(index + length)..],
                3 => text.Insert(index, text.Substring(index, length)),
                _ => text[..index] + other[random.Next(other.Length)..],
            };
        }

        return text;
    }
}
