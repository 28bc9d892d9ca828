using System.Runtime.CompilerServices;
using Gantry.ClusterTests.Testing;
using Gantry.DockerTests.Testing;
using Gantry.Tests.Testing;

namespace Gantry.ClusterTests.Hosts;

/// <summary>
/// A cluster of four for the faults of a class, one after the other, and what somebody else has on its machines. One on
/// which a test failed is not used again.
/// </summary>
public sealed class FaultCluster : IAsyncLifetime
{
    private const int Workers = 3;

    private readonly Dictionary<LabMachine, ForeignThings> _foreign = [];
    private LabCluster? _cluster;

    /// <summary>Each picks another node, the moment, and how long.</summary>
    private static readonly int[] Seeds = [1, 2, 3];

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    /// <summary>Makes the fault with each seed, once all has stayed right after the one before.</summary>
    /// <param name="atLeast">
    /// How many seeds it takes to see all that the test tells; a long run has all of them.
    /// </param>
    internal async Task EachAsync(
        Func<FaultRun, CancellationToken, Task> fault,
        int atLeast = 1,
        [CallerMemberName] string test = ""
    )
    {
        var ct = TestContext.Current.CancellationToken;
        var under = "Before the first fault";
        try
        {
            var cluster = _cluster ??= await StartAsync(ct);
            await using var run = await FaultRun.PrepareAsync(cluster, _foreign, ct);
            foreach (var seed in Seeds.Take(LongRun.IsAsked ? Seeds.Length : atLeast))
            {
                under = $"Seed {seed}";

                // Each test its own choice; string hashes are different in every process.
                await run.BeginAsync(seed, choice: seed + test.Sum(letter => letter));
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
                new EngineScope(machine.Engine.Engine, RandomStack.Named("foreign")),
                ct
            );
        return cluster;
    }
}
