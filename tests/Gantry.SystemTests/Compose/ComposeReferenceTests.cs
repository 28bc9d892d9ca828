using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Compose;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Compose;

/// <summary>Compares <c>gantry config</c> with that of Docker Compose on the corpus.</summary>
public sealed class ComposeReferenceTests : IDisposable
{
    private const string Reference = "docker-compose-5.5.1";
    private const int MaxRefused = 15;

    private readonly DirectoryInfo _copy = Directory.CreateTempSubdirectory("gc-corpus-");

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public void Dispose() => _copy.Delete(recursive: true);

    [Fact]
    public async Task Every_file_that_Compose_accepts_is_accepted_or_listed_with_its_reason()
    {
        var corpus = CorpusRoot.Find();
        Assert.SkipWhen(corpus is null, "The corpus is not here: set GANTRY_CORPUS.");
        Assert.SkipUnless(
            (await HostTool.TryRunAsync(Ct, "env", Reference, "version")).ExitCode == 0,
            $"{Reference} is missing: `./dev install test` needs micromamba for it."
        );

        // The corpus has the files of each repository, but not its .git. Without one, five more files need
        // --allow-outside.
        await HostTool.RunAsync(Ct, "cp", "-r", Path.Combine(corpus, "files"), _copy.FullName);
        foreach (
            var repository in Directory
                .GetDirectories(Path.Combine(_copy.FullName, "files"))
                .SelectMany(Directory.GetDirectories)
        )
            Directory.CreateDirectory(Path.Combine(repository, ".git"));

        var rejected = new ConcurrentBag<string>();
        var index = JsonNode.Parse(await File.ReadAllTextAsync(Path.Combine(corpus, "index.json"), Ct))!.AsArray();
        await Parallel.ForEachAsync(index, Ct, async (entry, _) =>
        {
            if (!await AcceptsAsync(GantryBinary.Path, entry!) && await AcceptsAsync(Reference, entry!))
                rejected.Add($"{entry!["path"]}"["files/".Length..]);
        });

        ReasonedList.AssertIs("refused-but-accepted-by-compose.txt", [.. rejected.Order(StringComparer.Ordinal)]);
        Assert.InRange(rejected.Count, 0, MaxRefused);
    }

    // Without a network: a file may include one from a registry.
    private async Task<bool> AcceptsAsync(string program, JsonNode entry)
    {
        var path = Path.Combine(_copy.FullName, $"{entry["path"]}");
        string[] arguments = program == Reference ? ["-f", path, "config"] : ["stack", "config", "-f", path];
        var result = await HostTool.TryRunAsync(
            Ct,
            [
                "unshare",
                "--net",
                "env",
                "-i",
                "-C",
                Path.GetDirectoryName(path)!,
                "HOME=/nonexistent",
                .. ((string[])["PATH", "DOTNET_ROOT"]).Select(name =>
                    $"{name}={Environment.GetEnvironmentVariable(name)}"
                ),
                .. entry["required_vars"]!.AsArray().Select(name => $"{name}=req_{$"{name}".ToLowerInvariant()}"),
                program,
                .. arguments,
            ]
        );
        Assert.DoesNotContain("Unexpected error", $"{result}", StringComparison.Ordinal);
        return result.ExitCode == 0;
    }
}
