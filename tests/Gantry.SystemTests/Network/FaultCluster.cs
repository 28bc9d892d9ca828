using System.Runtime.CompilerServices;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Network;

/// <summary>
/// A four-node cluster, with foreign objects on its machines, that the fault tests of a class use in turn. It is not
/// reused after a test fails.
/// </summary>
public sealed class FaultCluster : IAsyncLifetime
{
    private const int Workers = 3;

    private readonly Dictionary<LabMachine, ForeignThings> _foreign = [];
    private LabCluster? _cluster;

    /// <summary>Each seed selects a different node, start time and duration.</summary>
    private static readonly int[] Seeds = [1, 2, 3];

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    /// <summary>Injects the fault once per seed, and checks that the cluster stays stable after each.</summary>
    internal async Task RunForEachSeedAsync(
        Func<FaultRun, CancellationToken, Task> fault,
        [CallerMemberName] string test = ""
    )
    {
        var ct = TestContext.Current.CancellationToken;
        var under = "Before the first fault";
        try
        {
            var cluster = _cluster ??= await StartAsync(ct);
            await using var run = await FaultRun.PrepareAsync(cluster, _foreign, ct);
            foreach (var seed in Seeds.Take(LongRun.IsEnabled ? Seeds.Length : 1))
            {
                under = $"Seed {seed}";

                // Vary the choice by test name. A string hash would differ between processes.
                await run.BeginAsync(choice: seed + test.Sum(letter => letter));
                await fault(run, ct);
                await run.AssertStaysRightAsync(ct);
            }

            under = "After the last fault";
            await run.AssertNothingIsLeftAsync(ct);
            await run.ClearAsync(ct);
        }
        catch (Exception ex) when (!ct.IsCancellationRequested)
        {
            await DisposeAsync();
            Assert.Fail($"{under}: {ex}");
        }
    }

    public async ValueTask DisposeAsync()
    {
        _foreign.Clear();
        if (_cluster is { } cluster)
            await cluster.DisposeAsync();
        _cluster = null;
    }

    private async Task<LabCluster> StartAsync(CancellationToken ct)
    {
        var cluster = await LabCluster.StartAsync(Workers, ct);
        foreach (var machine in cluster.Lab.Machines)
            _foreign[machine] = await ForeignThings.MakeAsync(
                new EngineScope(machine.Engine.Engine, RandomStack.CreateName("foreign")),
                ct
            );
        return cluster;
    }
}
