using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Ingress;

/// <summary>The ingress behind the real HAProxy, in TCP mode.</summary>
public sealed class ProxyProtocolTests
{
    private const string Compose = """
        services:
          web:
            image: busybox:1.36
            command: [sh, -c, "echo hello >/index.html; exec httpd -f"]
            stop_signal: SIGKILL
            x-gantry: {ingress: {host: app.test, port: 80, tls: internal, allow: [127.0.0.7]}}
        """;

    [Fact]
    public async Task Only_a_trusted_load_balancer_reports_the_client_and_it_must()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var lab = await Lab.StartAsync(1, ct);
        var (node, balancer) = (lab.Machines[0], lab.Switch.Neighbour);
        var place = LabCluster.CreateServerPlace(node) with
        {
            IngressTlsListen = "0.0.0.0:443",
            Variables = new Dictionary<string, string> { ["GANTRY_INGRESS_PROXY_PROTOCOL"] = LabInternet.Address },
        };
        await using var server = await ServerProcess.StartAsync(place, ct);
        await server.DeployAndWaitAsync("shop", Compose, ct);
        var config = Path.Combine(server.Folder, "haproxy.cfg");
        (int Port, string Option)[] frontends = [(8001, "send-proxy"), (8002, "send-proxy-v2"), (8003, "")];
        await File.WriteAllLinesAsync(
            config,
            frontends.Select(f => $"listen l{f.Port}\n bind :{f.Port}\n server node {node.Address}:443 {f.Option}"),
            ct
        );
        using var haproxy = new BackgroundProgram([.. balancer.EnterNetwork, "haproxy", "-f", config]);

        await server.WaitUntilAsync(
            async _ => await GetAsync(balancer, "127.0.0.7", 8001) == "200",
            Eventually.WaitTimeout,
            "version 1 works",
            ct
        );

        Assert.Equal("200", await GetAsync(balancer, "127.0.0.7", 8002));
        Assert.Equal("403", await GetAsync(balancer, "127.0.0.8", 8002));
        Assert.Equal("000", await GetAsync(balancer, "127.0.0.7", 8003));
        Assert.Equal("200", await GetAsync(node.Network, "127.0.0.7", 443));
        Assert.Equal("000", await GetAsync(node.Network, "127.0.0.7", 443, "--haproxy-protocol"));

        async Task<string> GetAsync(HostNamespace from, string source, int port, params string[] options) =>
            (
                await HostTool.TryRunAsync(
                    ct,
                    [
                        .. from.EnterNetwork,
                        "curl",
                        "-sk",
                        "-o",
                        "/dev/null",
                        "-w",
                        "%{http_code}",
                        "--interface",
                        source,
                        "--connect-to",
                        $"::127.0.0.1:{port}",
                        .. options,
                        "https://app.test",
                    ]
                )
            ).Output.Trim();
    }
}
