using Gantry.SystemTests.Testing;
using Gantry.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Tasks;

/// <summary>
/// Kills the server with <c>kill -9</c> at named failpoints during continuous deploys. Checks for lost acknowledged
/// changes, duplicate tasks, needless restarts and leftovers.
/// </summary>
public sealed class KillLoopTests(LocalEngine engine, SharedServer shared) : IClassFixture<SharedServer>
{
    private static readonly TimeSpan OrphansGoneTimeout = TimeSpan.FromSeconds(60);

    private static readonly string Steady = RandomStack.CreateName("steady");

    private readonly ServerProcess _server = shared.Process;

    /// <summary>
    /// Eleven failpoints, each with the hit counts at which it kills the server: fifty kills in total.
    /// </summary>
    private static readonly (string Step, int[] Hits)[] HitsByFailpoint =
    [
        ("store.before-commit", [5, 1, 2, 11, 23]),
        ("store.after-commit", [7, 1, 3, 15, 29]),
        ("manager.after-decide", [9, 2, 4, 17, 30]),
        ("worker.after-assignment", [3, 2, 5, 9]),
        ("worker.before-create", [2, 1, 3, 5]),
        ("worker.after-create", [1, 2, 3, 4, 6]),
        ("worker.before-start", [2, 1, 4, 5]),
        ("worker.after-start", [1, 2, 3, 4, 6]),
        ("worker.after-stop", [1, 2, 3, 5]),
        ("worker.after-remove", [1, 2, 3, 5]),
        ("worker.before-report", [3, 1, 8, 13, 21]),
    ];

    public static TheoryData<string> Failpoints =>
        [.. HitsByFailpoint.SelectMany(s => SelectHits(s.Hits).Select(hit => $"{s.Step}:{hit}"))];

    [Theory]
    [MemberData(nameof(Failpoints))]
    public async Task A_kill_during_a_step_loses_and_duplicates_nothing(string failpoint)
    {
        var ct = TestContext.Current.CancellationToken;

        // Remove what a failed case has left behind.
        await RemoveOtherStacksAsync(ct);
        await _server.Api.DeployAsync(Steady, Composes.Sleeper(replicas: 2), ct);
        await _server.WaitUntilAsync(
            token => _server.IsInServiceAsync(Steady, token),
            Eventually.WaitTimeout,
            "steady is in service",
            ct
        );
        var startTimes = await _server.Cluster.GetStartTimesAsync(Steady, ct);
        await using var foreign = await ForeignThings.MakeAsync(engine, ct);
        await using var sampler = new InvariantSampler(_server.Cluster, async token =>
            [.. await _server.Cluster.GetStartTimesAsync(Steady, token), .. await foreign.ListAsync(token)]
        );
        var stream = new DeployStream(_server.Api);

        await _server.TerminateAsync(ct);
        _server.StartWithFailpoint(failpoint);
        await stream.RunUntilAsync(() => _server.HasExited, ct);
        await _server.StartAgainAsync(ct);

        await _server.WaitUntilAsync(
            token => stream.IsKeptAsync(_server, token),
            Eventually.WaitTimeout,
            $"after {failpoint} all is as acknowledged: {stream.Words}",
            ct
        );
        Assert.Equal(startTimes, await _server.Cluster.GetStartTimesAsync(Steady, ct));
        await RemoveOtherStacksAsync(ct);
        await sampler.AssertHeldAsync();
    }

    private static IEnumerable<int> SelectHits(int[] hits) => LongRun.IsEnabled ? hits : hits.Take(1);

    private async Task RemoveOtherStacksAsync(CancellationToken ct)
    {
        foreach (var stack in (await _server.Api.GetStacksAsync(ct)).Items.Where(s => s.Name != Steady))
            await _server.Api.TryRemoveAsync(stack.Name, ct);
        await _server.WaitUntilAsync(
            async token =>
                (await _server.Cluster.GetContainersAsync(token)).All(c => c.Stack == Steady)
                && (await _server.Cluster.GetNetworksAsync(token)).All(n => n == $"{Steady}_default")
                && (await _server.Api.GetStacksAsync(token)).Items.All(s => s.Name == Steady),
            OrphansGoneTimeout,
            "nothing of the removed stacks is left",
            ct
        );
    }
}
