using Gantry.ClusterTests.Testing;
using Gantry.Tests.Testing;

namespace Gantry.ClusterTests.Hosts;

/// <summary>
/// Tasks that may run once and never again. Each writes down that it begins where all machines of a lab write, on the
/// disk of this one, and ends by itself later, while its node may be away.
/// </summary>
internal sealed class OneShots : IDisposable
{
    private static readonly string[] Slots = ["1", "2", "3", "4"];

    // They end while the node of the first fault is away, or with more faults to come, while one of those is.
    private static readonly int Seconds = LongRun.IsAsked ? 45 : 15;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gc-once-");

    public string Stack { get; } = RandomStack.Named("once");

    /// <summary>Returns when all have begun.</summary>
    public async Task StartAsync(ServerProcess server, CancellationToken ct)
    {
        string[] more =
        [
            "restart: 'no'",
            "stop_signal: SIGKILL",
            "environment: {SLOT: '{{.Task.Slot}}'}",
            $"volumes: ['{_folder.FullName}:/runs']",
            $"deploy: {{replicas: {Slots.Length}}}",
        ];
        await server.DeployAndWaitAsync(Stack, Composes.Shell($"echo $SLOT >> /runs/begun; sleep {Seconds}", more), ct);
        await AssertRanOnceAsync(ct);
    }

    public async Task AssertRanOnceAsync(CancellationToken ct)
    {
        var begun = await File.ReadAllLinesAsync(Path.Combine(_folder.FullName, "begun"), ct);
        Assert.Equal(Slots, begun.Order(StringComparer.Ordinal));
    }

    public void Dispose() => _folder.Delete(recursive: true);
}
