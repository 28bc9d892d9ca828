using Gantry.Cli.Output;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Managers;

/// <summary>A server whose store is in an etcd that requires client certificates.</summary>
public sealed class ExternalEtcdTests(LocalEngine engine)
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_store_moves_to_etcd_survives_an_outage_and_moves_back_without_a_container_restart()
    {
        var stack = RandomStack.CreateName("etcd");
        await using var server = await ServerProcess.StartAsync(engine, Ct);
        var (certificate, key) = (Path.Combine(server.Folder, "etcd.pem"), Path.Combine(server.Folder, "etcd.key"));
        await server.RunScriptAsync(
            $"openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=etcd -addext subjectAltName=IP:127.0.0.1 -out {certificate} -keyout {key}",
            Ct
        );
        using var etcd = new EtcdCluster
        {
            Arguments =
            [
                "--client-cert-auth",
                $"--trusted-ca-file={certificate}",
                $"--cert-file={certificate}",
                $"--key-file={key}",
            ],
        };
        string[] onEtcd =
        [
            $"--etcd-endpoints={etcd.CreateSettings().Endpoints[0]}",
            $"--etcd-ca={certificate}",
            $"--etcd-cert={certificate}",
            $"--etcd-key={key}",
        ];
        await server.DeployAndWaitAsync(stack, Composes.Sleeper(), Ct);
        var before = await server.Cluster.GetStartTimesAsync(stack, Ct);
        await server.TerminateAsync(Ct);

        foreach (var failpoint in (string[])["etcd.before-head", "etcd.before-marker", "etcd.after-marker"])
            Assert.True(await server.RunUntilExitAsync(failpoint, onEtcd) == 137, server.Log);
        Assert.Equal(ExitCode.StoreRefused, await server.RunUntilExitAsync("none"));
        Assert.Equal(
            ExitCode.StoreRefused,
            await server.RunUntilExitAsync("none", [.. onEtcd, "--etcd-prefix=/empty"])
        );
        await StartAsync("etcd", onEtcd);

        etcd.Kill(0);
        await server.RunScriptAsync("gantry ps; ! gantry secret set lost --generate 8", Ct);
        etcd.Start(0);
        await server.WaitUntilAsync(
            async ct => (await server.Api.GetStatusAsync(ct)).Checks.All(check => check.Name != "store"),
            Eventually.WaitTimeout,
            "the store is back",
            Ct
        );
        await server.DeployAndWaitAsync(RandomStack.CreateName("later"), Composes.Sleeper(), Ct);

        await RestoreAsync("etcd", onEtcd);
        await RestoreAsync("sqlite", []);
        Assert.Equal(before, await server.Cluster.GetStartTimesAsync(stack, Ct));

        async Task RestoreAsync(string backend, string[] arguments)
        {
            var backup = await server.RunScriptAsync("gantry backup run", Ct);
            await server.TerminateAsync(Ct);
            await StartAsync(backend, ["--restore", backup, .. arguments]);
        }

        async Task StartAsync(string backend, string[] arguments)
        {
            server.Arguments = arguments;
            await server.StartAgainAsync(Ct);
            await server.WaitForStatusAsync(status => status.Restore is null, Ct);
            await server.RunScriptAsync("gantry audit verify", Ct);
            Assert.Equal(backend, (await server.Api.GetStatusAsync(Ct)).StoreBackend);
        }
    }
}
