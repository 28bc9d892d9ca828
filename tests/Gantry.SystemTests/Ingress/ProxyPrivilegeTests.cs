using Gantry.Host.Files;
using Gantry.SystemTests.Setup;
using Gantry.SystemTests.Testing;
using Gantry.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Ingress;

/// <summary>S57: what an attacker who controls the proxy process would have.</summary>
[Trait(Tier.Name, Tier.Smoke)]
public sealed class ProxyPrivilegeTests(LocalEngine engine)
{
    private const string Compose = """
        services:
          web:
            image: busybox:1.36
            command: [sh, -c, "echo hello >/index.html; exec httpd -f -p 8080 -h /"]
            stop_signal: SIGKILL
            x-gantry: {ingress: {host: proxy.test, port: 8080, tls: internal}}
        """;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_proxy_serves_without_access_to_the_node()
    {
        await using var server = await StartAsync(LeastPrivilegeTests.ReadUnitCapabilities());
        var folder = await DeployAsync(server);

        // Each thread has its own user and capabilities.
        var threads = await HostTool.RunAsync(
            Ct,
            "sh",
            "-c",
            $"grep -hsE '^(Uid|Gid|Groups|Cap(Prm|Eff|Amb)|NoNewPrivs):' /proc/{folder.Proxy}/task/*/status | sort -u | xargs"
        );
        Assert.Equal(
            "CapAmb: 0000000000000000 CapEff: 0000000000000000 CapPrm: 0000000000000000 "
                + "Gid: 65530 65530 65530 65530 Groups: NoNewPrivs: 1 Uid: 65530 65530 65530 65530",
            threads
        );
        Assert.DoesNotContain(
            "bucket-key",
            await File.ReadAllTextAsync($"/proc/{folder.Proxy}/environ", Ct),
            StringComparison.Ordinal
        );

        // The private folder of the test would hide wrong permissions.
        await HostTool.RunAsync(Ct, "chmod", "755", server.Folder);
        var accessible = await HostTool.RunAsync(
            Ct,
            [
                .. "setpriv --reuid 65530 --regid 65530 --clear-groups sh -c".Split(' '),
                "for path; do if [ -r $path -o -w $path -o -x $path ]; then echo $path; fi; done",
                "sh",
                server.Folder,
                server.DataDirectory,
                server.SocketPath,
                engine.Address.SocketPath,
                folder.Path,
            ]
        );
        Assert.Equal(server.Folder, accessible);
    }

    [Fact]
    public async Task Under_an_older_unit_the_proxy_serves_as_root_which_doctor_reports()
    {
        await using var server = await StartAsync(
            LeastPrivilegeTests.ReadUnitCapabilities().Except(["CAP_SETUID", "CAP_SETGID"])
        );
        var folder = await DeployAsync(server);

        var doctor = await LeastPrivilegeTests
            .GetAdmin(server)
            .RunAsync(Ct, "doctor", "--data-dir", server.DataDirectory);

        Assert.Matches($@"(?s)The proxy runs as root.*kill\s+{folder.Keeper}\b", doctor.Output);
    }

    private Task<ServerProcess> StartAsync(IEnumerable<string> capabilities) =>
        ServerProcess.StartAsync(
            new ServerPlace(engine.Engine, engine.Address.SocketPath)
            {
                Tracer = LeastPrivilegeTests.CreateWrapper(capabilities, "--groups 0"),
                Variables = new Dictionary<string, string> { ["AWS_SECRET_ACCESS_KEY"] = "bucket-key" },
            },
            Ct
        );

    private static async Task<IngressRuntimeFolder> DeployAsync(ServerProcess server)
    {
        // The proxy gets its first certificate when it is no longer root.
        var stack = RandomStack.CreateName("proxy");
        await server.DeployAndWaitAsync(stack, Compose.Replace("internal", "'off'", StringComparison.Ordinal), Ct);
        await HostTool.RunAsync(
            Ct,
            "curl",
            "-fsS",
            "--retry",
            "5",
            "--retry-all-errors",
            "-H",
            "Host: proxy.test",
            $"{server.Ingress}"
        );
        await server.DeployAndWaitAsync(stack, Compose, Ct);
        var admin = LeastPrivilegeTests.GetAdmin(server);
        await server.WaitUntilAsync(
            async ct =>
                await admin.RunAsync(ct, "certificate", "inspect", "internal-ca", "--pem") is { ExitCode: 0 } authority
                && await SecureClient.GetAsync(server, "proxy.test", "/", authority.Output, ct) == "hello",
            Eventually.WaitTimeout,
            "HTTPS answers",
            Ct
        );
        return new($"{IngressRuntimeFolder.Parent}/{(await server.Api.GetNodesAsync(Ct)).Items[0].Id}");
    }
}
