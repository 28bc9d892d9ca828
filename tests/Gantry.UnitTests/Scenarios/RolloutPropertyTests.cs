using Gantry.Model.Deployments;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Store;

namespace Gantry.UnitTests.Scenarios;

/// <summary>
/// Tests the invariants of every update, whatever the file asks for and whether the new version works.
/// </summary>
public sealed class RolloutPropertyTests
{
    private const int Updates = 60;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    /// <param name="release">The release settings under <c>x-gantry</c>.</param>
    [Theory]
    [InlineData("")]
    [InlineData("strategy: canary, steps: [{percent: 30, pause: 3s}, {percent: 60, pause: 2s}]")]
    [InlineData("strategy: blue-green, keep_old: 4s")]
    public async Task An_update_stays_within_its_bounds_and_reaches_an_end(string release)
    {
        for (var seed = 0; seed < Updates; seed++)
            await UpdateAsync(seed, release);
    }

    [Theory]
    [InlineData("")]
    [InlineData("strategy: canary, steps: [{percent: 30, pause: 3s}, {percent: 60, pause: 2s}]")]
    [InlineData("strategy: blue-green, keep_old: 4s")]
    public async Task An_update_and_its_rollback_stay_in_bounds_and_finish_despite_manager_restarts(string release)
    {
        var restarts = new List<Service>();
        for (var seed = 0; seed < Updates / 3; seed++)
            await UpdateAsync(seed, release, restarts);

        Assert.Contains(restarts, during => during.Rollout is { IsRollback: false });
        Assert.Contains(restarts, during => during.IsRollingBack);
    }

    [Fact]
    public async Task Tasks_that_fail_simultaneously_are_each_recorded_with_their_exit_code()
    {
        await using var cluster = await ScenarioCluster.StartAsync(Ct);
        await cluster.RunAsync("nodes 1", "", Ct);

        await cluster.RunAsync(
            "deploy shop",
            "services: {web: {image: crash, restart: 'no', deploy: {replicas: 30}}}",
            Ct
        );
        await cluster.RunAsync("advance 5s", "", Ct);

        var deployment = Assert.Single(cluster.State.Deployments);
        Assert.Equal(Enumerable.Repeat("failed", 30), deployment.Tasks.Select(t => t.State));
        Assert.Equal(Enumerable.Repeat<int?>(1, 30), deployment.Failures.Select(f => f.ExitCode));
    }

    /// <param name="restarts">Receives the service at each manager restart. Null disables restarts.</param>
    private static async Task UpdateAsync(int seed, string release, List<Service>? restarts = null)
    {
        var random = new Random(seed);
        var (replicas, parallelism, order) = (
            random.Next(1, 7),
            random.Next(0, 4),
            random.GetItems(["", "order: start-first, ", "order: stop-first, "], 1)[0]
        );
        var image = random.GetItems(["app", "app", "crash", "missing"], 1)[0];
        var (isBlueGreen, isCanary) = (
            release.Contains("green", StringComparison.Ordinal),
            release.Contains("canary", StringComparison.Ordinal)
        );
        if (isBlueGreen)
            (parallelism, order) = (0, "");
        var story = $"seed {seed}: {release} {replicas} replicas, parallelism {parallelism}, {order}{image}";
        await using var cluster = await ScenarioCluster.StartAsync(Ct);
        await cluster.RunAsync($"nodes {random.Next(1, 4)}", "", Ct);
        await DeployAsync("app", "1");

        var atATime = parallelism == 0 ? replicas : parallelism;
        var startsFirst = !order.Contains("stop", StringComparison.Ordinal);
        cluster.Seen = state =>
        {
            var running = state.Tasks.Where(t => t.State == TaskState.Running).ToList();
            Assert.True(
                running.Count <= replicas + (startsFirst ? atATime : 0),
                $"{story}: {running.Count} run at once\n{Describe(state)}"
            );
            Assert.True(
                startsFirst || running.GroupBy(t => t.Slot).All(slot => slot.Count() == 1),
                $"{story}: a slot runs twice\n{Describe(state)}"
            );
            var min = startsFirst ? replicas : replicas - atATime;
            Assert.True(
                running.Select(t => t.Slot).Distinct().Count() >= min,
                $"{story}: fewer than {min} slots serve\n{Describe(state)}"
            );
            var service = state.Services.Single();
            if (isCanary && service is { IsRollingBack: false, Rollout: { StepsDone: 0 } rollout })
                Assert.True(
                    running.Count(t => t.Revision == rollout.ToRevision) <= Math.Ceiling(0.3 * replicas),
                    $"{story}: more than the first step allows are new\n{Describe(state)}"
                );
        };
        cluster.BeforeRestart = restarts is null ? null : state => restarts.Add(state.Services.Single());
        await DeployAsync(image, "2");
        if (random.Next(3) == 0)
        {
            await cluster.RunAsync($"advance {random.Next(8)}s", "", Ct);
            await DeployAsync("app", "3");
        }

        await cluster.RunAsync("advance 30s", "", Ct);
        await cluster.RunAsync("advance 60s", "", Ct);

        Assert.True(
            cluster.State.Deployments.All(d => d.State != DeploymentState.Running),
            $"{story}: a deployment has no end\n{Describe(cluster.State)}"
        );
        Assert.Null(cluster.State.Services.Single().Rollout);
        Assert.Equal(replicas, cluster.State.Tasks.Count(t => t.IsInService));
        Assert.Single(cluster.State.Tasks.Where(t => t.IsInService).Select(t => t.Revision).Distinct());

        Task DeployAsync(string version, string value) =>
            cluster.RunAsync(
                "deploy shop",
                $$"""
                services:
                  web:
                    image: {{version}}
                    environment: {V: "{{value}}"}
                    deploy:
                      replicas: {{replicas}}
                      update_config: { {{order}}parallelism: {{parallelism}} }
                    x-gantry: {release: { {{release}} } }
                """,
                Ct
            );
    }

    private static string Describe(Snapshot state) =>
        string.Join('\n', state.Tasks.Select(t => $"{t.Name} v{t.Revision} {t.Desired}/{t.State}"));
}
