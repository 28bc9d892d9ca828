using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Managers;

/// <summary>
/// <c>gantry ca rotate</c> under running tasks, with a server that is killed in between.
/// </summary>
public sealed class CaRotationTests
{
    [Fact]
    public async Task A_server_killed_during_CA_rotation_resumes_the_rotation()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var cluster = await LabCluster.StartAsync(workers: 1, ct);
        var stack = RandomStack.CreateName("killed");
        await cluster.Server.DeployAndWaitAsync(stack, Composes.Sleeper(replicas: 2), ct);
        var containers = Ids(cluster);

        foreach (
            var step in new[]
            {
                "ca.before-next",
                "ca.after-next",
                "ca.between-files",
                "ca.after-files",
                "ca.after-keys",
                "ca.after-forget",
            }
        )
        {
            var before = (await CaAsync(cluster, ct)).Fingerprint;
            await cluster.Server.TerminateAsync(ct);
            cluster.Server.StartWithFailpoint(step);
            await Eventually.HoldsAsync(
                async token =>
                    cluster.Server.HasExited
                    || (await RunGantryAsync(cluster, token, "ca", "rotate", "--detach")).ExitCode == 0,
                Eventually.WaitTimeout,
                () => cluster.FormatDiagnosticsAsync($"{step}: the rotation begins"),
                ct
            );
            await cluster.Server.ExitAsync(ct);
            await cluster.Server.StartAgainAsync(ct);

            await UntilOverAsync(cluster, ct);

            Assert.True(before != (await CaAsync(cluster, ct)).Fingerprint, step);
            await cluster.WaitUntilReadyAsync(Eventually.WaitTimeout, ct);
        }

        Assert.Equal(containers, Ids(cluster));
        Assert.DoesNotContain(Directory.GetFiles(Path.Combine(cluster.Server.DataDirectory, "keys")), f =>
            f.Contains("ca-next", StringComparison.Ordinal) || f.Contains("ca-before", StringComparison.Ordinal)
        );
    }

    private static Task<TimeSpan> UntilOverAsync(LabCluster cluster, CancellationToken ct) =>
        Eventually.HoldsAsync(
            async token => (await CaAsync(cluster, token)).Rotation is null,
            Eventually.WaitTimeout,
            () => cluster.FormatDiagnosticsAsync("the rotation is over"),
            ct
        );

    private static Task<CaItem> CaAsync(LabCluster cluster, CancellationToken ct) =>
        cluster.Server.Api.GetAsync(ClusterApi.GetCa, ct);

    private static Task<CommandOutcome> RunGantryAsync(
        LabCluster cluster,
        CancellationToken ct,
        params string[] line
    ) =>
        new GantryCommand(cluster.Server.Folder).RunAsync(
            ct,
            ["--host", $"unix://{cluster.Server.SocketPath}", .. line]
        );

    private static IReadOnlyList<string> Ids(LabCluster cluster) =>
        [.. cluster.Running().Select(c => c.Id).Order(StringComparer.Ordinal)];
}
