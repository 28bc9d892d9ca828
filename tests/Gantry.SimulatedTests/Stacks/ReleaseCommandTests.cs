using Gantry.Cli.Output;
using Gantry.Model.Deployments;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Stacks;

/// <summary>The commands that describe, control and roll back a release.</summary>
public sealed class ReleaseCommandTests
{
    private const string Slowly = "update_config: {delay: 3s}";

    [Fact]
    public async Task An_aborted_rollout_keeps_the_previous_tasks()
    {
        await using var cluster = await VersionedApp.StartClusterAsync();
        await cluster.DeployAsync("shop", VersionedApp.Compose("v1", Slowly));
        var last = cluster.RunningContainers().Single(container => container.Slot == "3");
        await cluster.DeployAsync("shop", VersionedApp.Compose("v2", Slowly), "--detach");
        await cluster.AdvanceUntilAsync(() => cluster.ListVersions().Contains("1 v2"));

        await cluster.RunAsync("deployment abort shop");

        await cluster.RunAsync("deployment watch shop", ExitCode.DeploymentFailed);
        Assert.Equal(["1 v1", "2 v1", "3 v1"], cluster.ListVersions());
        Assert.Contains(last.Id, cluster.ListContainerIds());
        await cluster.RunAsync("deployment resume shop", ExitCode.Error);
    }

    [Fact]
    public async Task A_rollout_that_is_paused_scaled_and_drained_ends_with_the_right_number_of_new_tasks()
    {
        await using var cluster = await VersionedApp.StartClusterAsync();
        await cluster.DeployAsync("shop", VersionedApp.Compose("v1", Slowly));
        await cluster.DeployAsync("shop", VersionedApp.Compose("v2", Slowly), "--detach");
        await cluster.RunAsync("deployment pause shop");
        Assert.Contains("paused", (await cluster.RunAsync("deployment watch shop")).Out, StringComparison.Ordinal);

        await cluster.RunAsync("service scale shop_web=4");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        Assert.Equal(["3 v1", "4 v1"], cluster.ListVersions().TakeLast(2));

        await cluster.RunAsync("deployment resume shop");
        await cluster.RunAsync("node drain one --force");
        Assert.Empty(cluster.RunningContainers());
        await cluster.RunAsync("node uncordon one");
        await cluster.RunAsync("deployment watch shop");
        Assert.Equal(["1 v2", "2 v2", "3 v2", "4 v2"], cluster.ListVersions());
    }

    [Fact]
    public async Task A_file_that_has_failed_is_tried_again_by_the_next_deploy()
    {
        await using var cluster = await VersionedApp.StartClusterAsync();
        await cluster.DeployAsync("shop", VersionedApp.Compose("v1"));

        await cluster.DeployAsync("shop", VersionedApp.Compose("bad1"), exitCode: ExitCode.DeploymentFailed);
        await cluster.DeployAsync("shop", VersionedApp.Compose("bad1"), exitCode: ExitCode.DeploymentFailed);

        await cluster.RunAsync("stack rollback shop 1");
        Assert.Equal(["1 v1", "2 v1", "3 v1"], cluster.ListVersions());
    }

    [Fact]
    public async Task A_manual_service_update_can_be_rolled_back_and_the_stack_history_shows_each_deploy()
    {
        await using var cluster = await VersionedApp.StartClusterAsync();
        await cluster.DeployAsync("shop", VersionedApp.Compose("v1"));

        await cluster.RunAsync("service update shop_web --env-add VERSION=by-hand --replicas 1");
        Assert.Equal(["1 by-hand"], cluster.ListVersions());
        await cluster.RunAsync("service rollback shop_web");
        Assert.Equal(["1 v1"], cluster.ListVersions());
        await cluster.DeployAsync("shop", VersionedApp.Compose("v2"), "--message 'ticket 4711'");

        Assert.Equal(["1 v2", "2 v2", "3 v2"], cluster.ListVersions());
        Assert.Equal("service web: environment: ~VERSION", (await cluster.RunAsync("stack diff shop")).Out.Trim());
        var history = (await cluster.RunAsync("stack history shop")).Out.Trim().Split('\n');
        Assert.Equal(["REVISION", "2", "1"], history.Select(line => line.Split(' ')[0]));
        Assert.Contains("succeeded   ticket 4711", history[1], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_deploy_message_appears_in_the_deployment_and_in_the_events()
    {
        await using var cluster = await VersionedApp.StartClusterAsync();

        await cluster.DeployAsync("shop", VersionedApp.Compose("v1"), "--message 'new checkout'");

        var id = (await cluster.RunAsync("deployment ls shop -q")).Out;
        Assert.Contains("new checkout", (await cluster.RunAsync("deployment ls shop")).Out, StringComparison.Ordinal);
        Assert.Equal("new checkout", (await cluster.GetAsync<Deployment>($"deployment inspect {id}")).Message);
        Assert.Contains(
            "deployed revision 1 of stack shop: new checkout",
            (await cluster.RunAsync("events")).Out,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task An_overlong_deploy_message_is_refused()
    {
        await using var cluster = await VersionedApp.StartClusterAsync();

        var refused = await cluster.DeployAsync(
            "shop",
            VersionedApp.Compose("v1"),
            $"-m {new string('x', 1_001)}",
            ExitCode.Error
        );

        Assert.Contains("1001", refused.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("resources: {reservations: {memory: 900g}}", "memory: needs 900 GiB, ")]
    [InlineData(
        "placement: {constraints: [node.labels.zone == moon]}",
        "constraint node.labels.zone == moon: not set."
    )]
    public async Task A_version_that_fits_on_no_node_is_rolled_back_at_its_progress_deadline(
        string change,
        string reason
    )
    {
        await using var cluster = await VersionedApp.StartClusterAsync();
        await cluster.DeployAsync("shop", VersionedApp.Compose("v1"));

        var failed = await cluster.DeployAsync(
            "shop",
            VersionedApp.Compose("v2", change, "progress_deadline: 10s"),
            exitCode: ExitCode.DeploymentFailed
        );

        var cause = $"shop_web.1 was not ready within 10 s: one: {reason}";
        Assert.Contains($"error: Deployment of shop failed: {cause}", failed.Error, StringComparison.Ordinal);
        Assert.EndsWith(" The update was rolled back.", failed.Error.TrimEnd(), StringComparison.Ordinal);
        Assert.Contains(cause, (await cluster.RunAsync("deployment inspect shop")).Out, StringComparison.Ordinal);
        Assert.Equal(["1 v1", "2 v1", "3 v1"], cluster.ListVersions());
    }

    [Fact]
    public async Task A_rollback_undoes_only_the_last_update_even_if_that_replaced_no_container()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.RunAsync("service create --name app sim:v1");
        await cluster.RunAsync("service update app --env-add A=1");
        var containers = cluster.ListContainerIds();
        await cluster.RunAsync("service update app --publish-add 8061:80");

        await cluster.RunAsync("service update app --rollback");

        Assert.Equal(containers, cluster.ListContainerIds());
        Assert.DoesNotContain("8061", (await cluster.RunAsync("service ls")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_rollback_does_not_take_a_port_from_another_stack()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.RunAsync("service create --name app --publish 8061:80 sim:v1");
        await cluster.RunAsync("service update app --publish-rm 80 --env-add A=1");
        await cluster.RunAsync("service create --name other --publish 8061:80 sim:v1");

        Assert.Contains(
            "'other'",
            (await cluster.RunAsync("service rollback app", ExitCode.Error)).Error,
            StringComparison.Ordinal
        );

        await cluster.RunAsync("service rm other --yes");
        await cluster.RunAsync("service rollback app");
        Assert.Single(cluster["one"].GetBackends(8061));
    }
}
