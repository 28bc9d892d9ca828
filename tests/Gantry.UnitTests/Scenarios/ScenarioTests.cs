using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Text;
using Gantry.Store;
using Gantry.Testing;
using Gantry.UnitTests.Store;
using Gantry.UnitTests.Testing;

namespace Gantry.UnitTests.Scenarios;

/// <summary>
/// Each file is a story: commands, and below each <c>----</c> what they show. <c>UPDATE=1</c> writes what was seen into
/// the file.
/// </summary>
public sealed class ScenarioTests
{
    private const string Answer = "----";

    /// <summary>Names the file for the second process of a comparison.</summary>
    private const string TraceFile = "SCENARIO_TRACE";

    public static IEnumerable<TheoryDataRow<string>> Files() =>
        Directory
            .EnumerateFiles(Folder(), "*.txt")
            .Order(StringComparer.Ordinal)
            .Select(f => new TheoryDataRow<string>(Path.GetFileNameWithoutExtension(f)));

    [Theory]
    [MemberData(nameof(Files))]
    public async Task The_cluster_behaves_as_the_scenario_specifies(string scenario)
    {
        var path = Path.Combine(Folder(), scenario + ".txt");
        var text = await File.ReadAllTextAsync(path, TestContext.Current.CancellationToken);

        var seen = await PlayAsync(text, TestContext.Current.CancellationToken);

        GeneratedFile.AssertIsCurrent(path, seen);
    }

    // With transaction limits as small as etcd's, work continues in the next transaction and the output is the same.
    [Theory]
    [MemberData(nameof(Files))]
    public async Task A_backend_with_small_transactions_gives_the_same_result(string scenario)
    {
        var ct = TestContext.Current.CancellationToken;
        var text = await File.ReadAllTextAsync(Path.Combine(Folder(), scenario + ".txt"), ct);
        await using var cluster = await ScenarioCluster.StartAsync(
            ct,
            new CommitSizeLimits(Operations: 16, Bytes: null)
        );

        Assert.Equal(text, await PlayAsync(cluster, text, ct));
    }

    // String hashes differ between processes, so a dependency on hash order shows only across processes. The test
    // therefore starts a second process, which only writes its trace.
    [Fact]
    [Trait(Tier.Name, Tier.System)]
    public async Task A_scenario_gives_identical_output_in_two_processes()
    {
        var ct = TestContext.Current.CancellationToken;
        var trace = await TraceAsync(ct);
        if (Environment.GetEnvironmentVariable(TraceFile) is { Length: > 0 } file)
        {
            await File.WriteAllTextAsync(file, trace, ct);
            return;
        }

        Assert.Equal(trace, await TraceOfAnotherProcessAsync(ct));
    }

    private static async Task<string> TraceAsync(CancellationToken ct)
    {
        var trace = new StringBuilder();
        foreach (var path in Directory.EnumerateFiles(Folder(), "*.txt").Order(StringComparer.Ordinal))
        {
            await using var cluster = await ScenarioCluster.StartAsync(ct);
            trace
                .Append(await PlayAsync(cluster, await File.ReadAllTextAsync(path, ct), ct))
                .Append(await cluster.TraceAsync(ct));
        }

        return trace.ToString();
    }

    private static async Task<string> TraceOfAnotherProcessAsync(CancellationToken ct)
    {
        using var folder = new TemporaryFolder();
        var file = folder.File("trace");
        var start = new ProcessStartInfo(Path.Combine(AppContext.BaseDirectory, "Gantry.UnitTests"))
        {
            ArgumentList =
            {
                "--filter-method",
                $"*.{nameof(A_scenario_gives_identical_output_in_two_processes)}",
                "--no-ansi",
            },
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = folder.Path,
        };
        start.Environment[TraceFile] = file;
        using var process = Process.Start(start)!;
        var (output, complained) = (
            process.StandardOutput.ReadToEndAsync(ct),
            process.StandardError.ReadToEndAsync(ct)
        );
        await process.WaitForExitAsync(ct);

        Assert.True(File.Exists(file), $"The other process wrote no trace: {await output} {await complained}");
        return await File.ReadAllTextAsync(file, ct);
    }

    private static async Task<string> PlayAsync(string text, CancellationToken ct)
    {
        await using var cluster = await ScenarioCluster.StartAsync(ct);
        return await PlayAsync(cluster, text, ct);
    }

    private static async Task<string> PlayAsync(ScenarioCluster cluster, string text, CancellationToken ct)
    {
        var reported = new StringBuilder();
        foreach (var (command, body) in Commands(text))
        {
            reported.Append(command).Append('\n').Append(body);
            if (command.StartsWith('#') || command.Length == 0)
                continue;
            var displayText = await cluster.RunAsync(command, body, ct);
            if (displayText.Length > 0)
                reported.Append(Answer).Append('\n').Append(displayText).Append('\n');
        }

        return reported.ToString().TrimEnd('\n') + "\n";
    }

    /// <summary>
    /// A command is a line that is not indented; indented lines belong to it. Previously recorded output is skipped.
    /// </summary>
    private static IEnumerable<(string Command, string Body)> Commands(string text)
    {
        var lines = text.TrimEnd('\n').Split('\n');
        for (var i = 0; i < lines.Length; i++)
        {
            if (lines[i] == Answer)
            {
                while (i + 1 < lines.Length && lines[i + 1].Length > 0)
                    i++;
                i++;
                continue;
            }

            var command = lines[i];
            var body = new StringBuilder();
            while (i + 1 < lines.Length && lines[i + 1].StartsWith(' '))
                body.Append(lines[++i]).Append('\n');
            yield return (command, body.ToString());
        }
    }

    private static string Folder([CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, "Files");
}
