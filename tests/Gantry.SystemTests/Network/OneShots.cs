using Gantry.SystemTests.Testing;
using Gantry.Testing;

namespace Gantry.SystemTests.Network;

/// <summary>
/// Tasks that must run only once. Each records its start in a folder that all lab machines share, and exits later,
/// possibly while its node is unreachable.
/// </summary>
internal sealed class OneShots : IDisposable
{
    private static readonly string[] Slots = ["1", "2", "3", "4"];

    // Chosen so that the tasks exit during the first fault, or during a later one in a long run.
    private static readonly int RunSeconds = LongRun.IsEnabled ? 45 : 15;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gc-once-");

    public string Stack { get; } = RandomStack.CreateName("once");

    /// <summary>Returns when all have begun.</summary>
    public async Task StartAsync(ServerProcess server, CancellationToken ct)
    {
        string[] serviceKeys =
        [
            "restart: 'no'",
            "stop_signal: SIGKILL",
            "environment: {SLOT: '{{.Task.Slot}}'}",
            $"volumes: ['{_folder.FullName}:/runs']",
            $"deploy: {{replicas: {Slots.Length}}}",
        ];
        await server.DeployAndWaitAsync(
            Stack,
            Composes.Shell($"echo $SLOT >> /runs/begun; sleep {RunSeconds}", serviceKeys),
            ct
        );
        await AssertRanOnceAsync(ct);
    }

    public async Task AssertRanOnceAsync(CancellationToken ct)
    {
        var begun = await File.ReadAllLinesAsync(Path.Combine(_folder.FullName, "begun"), ct);
        Assert.Equal(Slots, begun.Order(StringComparer.Ordinal));
    }

    public void Dispose() => _folder.Delete(recursive: true);
}
