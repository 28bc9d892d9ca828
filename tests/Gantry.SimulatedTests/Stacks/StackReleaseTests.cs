using System.Globalization;
using Gantry.Cli.Output;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Stacks;

/// <summary>A release of several services waits for its migration, and rolls back as a unit.</summary>
public sealed class StackReleaseTests
{
    private const string Migration = "shop_app-pre-deploy";

    [Fact]
    public async Task A_failed_migration_leaves_the_other_services_old_unless_the_rollback_is_kept_to_one_service()
    {
        await using var cluster = await StartAsync();

        await cluster.DeployAsync("shop", Compose(0), exitCode: ExitCode.DeploymentFailed);
        Assert.Equal(["shop_app 1", "shop_worker 1"], ListRunning(cluster));

        var alone = await cluster.DeployAsync(
            "shop",
            Compose(0, "rollback: service"),
            exitCode: ExitCode.DeploymentFailed
        );
        Assert.EndsWith("Not rolled back: worker.", alone.Error.TrimEnd(), StringComparison.Ordinal);
        await cluster.AdvanceUntilAsync(() => ListRunning(cluster) is ["shop_app 1", "shop_worker 0"]);
    }

    [Fact]
    public async Task A_stack_rollback_skips_the_old_migration_that_rejects_the_newer_schema()
    {
        await using var cluster = await StartAsync();
        await cluster.DeployAsync("shop", Compose(2));

        await cluster.RunAsync("stack rollback shop --run-jobs", ExitCode.DeploymentFailed);
        await cluster.AdvanceUntilAsync(() => ListRunning(cluster) is ["shop_app 2", "shop_worker 2"]);

        await cluster.RunAsync("stack rollback shop 1");
        await cluster.AdvanceUntilAsync(() => ListRunning(cluster) is ["shop_app 1", "shop_worker 1"]);
    }

    /// <summary>Deploys version 1. A migration fails if that of a higher version has run.</summary>
    private static async Task<TestCluster> StartAsync()
    {
        var cluster = await TestCluster.StartAsync();
        var schema = 0;
        cluster.Stepped += () =>
        {
            foreach (var migration in cluster.RunningContainers(Migration))
            {
                var version = int.Parse(migration.GetVariable("VERSION")!, CultureInfo.InvariantCulture);
                migration.Exit(version < schema ? 1 : 0);
                schema = Math.Max(schema, version);
            }
        };
        await cluster.DeployAsync("shop", Compose(1));
        return cluster;
    }

    private static List<string> ListRunning(TestCluster cluster) =>
        [
            .. cluster
                .RunningContainers()
                .Select(container => $"{container.Service} {container.GetVariable("VERSION")}")
                .Order(),
        ];

    private static string Compose(int version, string release = "") =>
        $$"""
            services:
              worker: &common
                image: sim:runs
                environment: [VERSION={{version}}]
                healthcheck: {test: check, interval: 1s}
              app:
                <<: *common
                volumes: [schema:/s]
                x-gantry:
                  release:
                    pre_deploy: [migrate]
                    {{release}}
            volumes:
              schema:
            """;
}
