using Gantry.Model.Deployments;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Store;

namespace Gantry.UnitTests.Scenarios;

/// <summary>Tests the invariants of a release of several services, whatever happens to the cluster meanwhile.</summary>
public sealed class StackReleasePropertyTests
{
    private const int Releases = 25;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    /// <param name="release">The release settings under <c>x-gantry</c>.</param>
    [Theory]
    [InlineData("strategy: rolling")]
    [InlineData("strategy: canary, steps: [{percent: 30, pause: 9s}, {percent: 60, pause: 4s}]")]
    [InlineData("strategy: blue-green, keep_old: 4s")]
    public async Task Nothing_new_runs_before_the_migration_and_all_services_end_at_one_version(string release)
    {
        for (var seed = 0; seed < Releases; seed++)
            await ReleaseAsync(seed, release);
    }

    private static async Task ReleaseAsync(int seed, string release)
    {
        var random = new Random(seed);
        var story = new List<string> { $"seed {seed}" };
        await using var cluster = await ScenarioCluster.StartAsync(
            Ct,
            seed % 2 == 0 ? null : new CommitSizeLimits(Operations: 16, Bytes: null)
        );
        await RunAsync("nodes 3");
        await RunAsync("deploy shop", Compose(1, release));
        await RunAsync("exit shop_web-pre-deploy.1 0");
        await RunAsync("advance 15s");

        var isMigrated = false;
        cluster.Seen = state =>
        {
            var running = state.Tasks.Where(t => t is { State: TaskState.Running, IsLost: false, Run: null }).ToList();
            Assert.True(
                isMigrated || running.TrueForAll(t => t.Revision == 1),
                Describe("a new task runs before the migration")
            );
            Assert.True(running.Count(t => t.Service == "db") <= 1, Describe("two databases run"));
        };
        await RunAsync("deploy shop", Compose(2, release));
        await DisturbAsync();
        isMigrated = random.Next(4) > 0;
        await RunAsync($"exit shop_web-pre-deploy.1 {(isMigrated ? 0 : 1)}");
        await DisturbAsync();
        await RunAsync("advance 90s");

        var services = cluster.State.Services.Where(s => !s.Spec.Mode.IsJob).ToList();
        var live = cluster.State.Tasks.Where(t => t.IsLive).ToList();
        Assert.True(
            cluster.State.Deployments.All(d => d.State != DeploymentState.Running),
            Describe("a deployment has no end")
        );
        Assert.True(
            services.Select(s => s.Revision).Concat(live.Select(t => t.Revision)).Distinct().Count() == 1,
            Describe("versions are mixed")
        );
        Assert.True(
            services.TrueForAll(s => live.Count(t => t.ServiceId == s.Id && t.IsInService) == s.WantedReplicas),
            Describe("a slot is empty")
        );

        async Task DisturbAsync()
        {
            for (var step = random.Next(5); step > 0; step--)
            {
                foreach (var command in ChooseDisturbance(random, cluster.State))
                    await RunAsync(command);
                await RunAsync($"advance {random.Next(4)}s");
            }
        }

        Task RunAsync(string command, string body = "")
        {
            story.Add(command);
            return cluster.RunAsync(command, body, Ct);
        }

        string Describe(string problem) =>
            $"{problem}: {string.Join("; ", story)}\n"
            + string.Join(
                '\n',
                cluster.State.Tasks.Select(t => $"{t.Name} v{t.Revision} {t.Desired}/{t.State}").Order()
            );
    }

    // Only tasks of the first version are killed, and none that a rollback has started: a failed rollback halts.
    private static string[] ChooseDisturbance(Random random, Snapshot state)
    {
        var node = $"n{random.Next(1, 4)}";
        var web = state.FindService("shop", "web")!;
        var old = state
            .Tasks.Where(t => t is { State: TaskState.Running, IsLive: true, Run: null, Revision: 1 })
            .Where(t => state.Find(t.ServiceId) is { Revision: 2 })
            .OrderBy(t => t.Name)
            .ToList();
        var added = state
            .Tasks.Where(t => t is { State: TaskState.Running, IsLive: true, Run: null, Revision: 2 })
            .OrderBy(t => t.Name)
            .ToList();
        return random.Next(6) switch
        {
            0 or 1 when old.Count > 0 => [$"kill {old[random.Next(old.Count)].Name} v1"],
            2 when added.Count > 0 => [$"kill {added[random.Next(added.Count)].Name} v2"],
            3 => [$"scale shop_web {((web.Spec.Replicas + random.Next(4)) % 6) + 1}"],
            4 => [$"drain {node}", "advance 2s", $"activate {node}"],
            5 => [$"silence {node}", "advance 25s", $"hear {node}"],
            _ => [],
        };
    }

    private static string Compose(int version, string release) =>
        $$"""
            services:
              web:
                image: app
                environment: {V: "{{version}}"}
                deploy: {replicas: 4}
                x-gantry: {release: { pre_deploy: ./migrate, {{release}} } }
              worker: {image: app, environment: {V: "{{version}}"}, deploy: {replicas: 2, update_config: {order: stop-first} } }
              db: {image: postgres, environment: {V: "{{version}}"}, volumes: ["/srv/db:/d"] }
            """;
}
