using Gantry.Cli.Output;
using Gantry.ClusterTests.Testing;

namespace Gantry.ClusterTests.Operations;

/// <summary>Tests on a real engine that a release of several services waits and rolls back as a unit.</summary>
[Trait(Area.Name, Area.Tasks)]
public sealed class StackReleaseTests(SharedServer shared) : IClassFixture<SharedServer>, IAsyncLifetime
{
    private readonly StackProject _project = new(shared.Process, "whole");

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public ValueTask DisposeAsync() => _project.DisposeAsync();

    [Fact]
    public async Task A_failed_migration_leaves_the_other_services_old_unless_the_rollback_is_kept_to_one_service()
    {
        (await _project.DeployAsync(Compose(1))).ExpectSuccess();

        (await _project.DeployAsync(Compose(0))).Expect(ExitCode.DeploymentFailed);
        Assert.Equal(["1 app1", "1 worker1"], (await _project.GetRunningAsync(Ct)).Order());

        var alone = (await _project.DeployAsync(Compose(0, "rollback: service"))).Expect(ExitCode.DeploymentFailed);
        Assert.EndsWith("Not rolled back: worker.", alone.Errors.TrimEnd(), StringComparison.Ordinal);
        await WaitUntilRunningAsync("1 app1", "1 worker0");
    }

    [Fact]
    public async Task A_stack_rollback_skips_the_old_migration_that_rejects_the_newer_schema()
    {
        (await _project.DeployAsync(Compose(1))).ExpectSuccess();
        (await _project.DeployAsync(Compose(2))).ExpectSuccess();

        (await _project.RunAsync("stack", "rollback", _project.Name, "--run-jobs")).Expect(ExitCode.DeploymentFailed);
        await WaitUntilRunningAsync("1 app2", "1 worker2");

        (await _project.RunAsync("stack", "rollback", _project.Name, "1")).ExpectSuccess();
        await WaitUntilRunningAsync("1 app1", "1 worker1");
    }

    private Task<TimeSpan> WaitUntilRunningAsync(params string[] expected) =>
        shared.Process.WaitUntilAsync(
            async token => (await _project.GetRunningAsync(token)).Order().SequenceEqual(expected),
            Eventually.WaitTimeout,
            $"these run: {string.Join(", ", expected)}",
            Ct
        );

    /// <param name="version">The migration refuses a schema that is newer than this.</param>
    private static string Compose(int version, string release = "") =>
        $$$"""
            x-box: &box
              image: busybox:1.36
              command: sleep infinity
              stop_signal: SIGKILL
              healthcheck: {test: "true", interval: 500ms, timeout: 30s}
            services:
              app:
                <<: *box
                environment: {VERSION: app{{{version}}}}
                volumes: [schema:/s]
                x-gantry:
                  release:
                    pre_deploy: [sh, -c, "[ $$(cat /s/v || echo 0) -le {{{version}}} ] && echo {{{version}}} >/s/v"]
                    {{{release}}}
              worker:
                <<: *box
                environment: {VERSION: worker{{{version}}}}
            volumes: {schema: {}}
            """;
}
