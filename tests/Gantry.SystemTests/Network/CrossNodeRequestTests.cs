using System.Globalization;
using System.Text.RegularExpressions;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Network;

/// <summary>Requests whose client, ingress and services are on different machines.</summary>
[Collection(nameof(SharedCluster))]
[Trait(Tier.Name, Tier.Smoke)]
[Trait(Tier.Name, Tier.EveryEngine)]
public sealed class CrossNodeRequestTests(SharedCluster shared) : IAsyncDisposable
{
    private readonly string _stack = RandomStack.CreateName("cross");

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private LabCluster Cluster => shared.Cluster;

    public ValueTask DisposeAsync() => shared.RemoveStackAsync(_stack);

    [Fact]
    public async Task Traefik_labels_guard_a_route_with_an_auth_service_and_close_what_they_cannot_guard()
    {
        await Cluster.Server.DeployAndWaitAsync(
            _stack,
            """
            services:
              auth:
                image: busybox:1.36
                command: sh -c 'echo /:ana:open >/users; exec httpd -f -p 91 -c /users -h /etc'
                stop_signal: SIGKILL
                deploy: {placement: {constraints: [node.hostname == m1]}}
              web:
                image: busybox:1.36
                command: httpd -f -h /etc
                stop_signal: SIGKILL
                deploy:
                  placement: {constraints: [node.hostname == m2]}
                  labels:
                    traefik.http.routers.all.rule: Host(`guard.test`)
                    traefik.http.routers.all.middlewares: login
                    traefik.http.middlewares.login.forwardAuth.address: http://auth:91/hostname
                    traefik.http.routers.adm.rule: Host(`guard.test`) && PathPrefix(`/hosts`)
                    traefik.http.routers.adm.middlewares: admins@file
                    traefik.http.services.web.loadBalancer.server.port: "80"
            """,
            Ct
        );

        await WaitAsync(async () => await GetStatusAsync("hostname", "ana:open") == "200", "the user is let in");
        Assert.Equal("401", await GetStatusAsync("hostname", "ana:wrong"));
        Assert.Equal("403", await GetStatusAsync("hosts", "ana:open"));
        (await Cluster.RunGantryAsync(Ct, "service", "scale", $"{_stack}_auth=0")).ExpectSuccess();

        // The body tells whether the ingress or a container has answered.
        var response = await GetAsync("hostname", "ana:open");
        Assert.True(response is [.., '5', '0', _], await Cluster.FormatDiagnosticsAsync($"expected 50x: {response}"));
    }

    // The client keeps connecting: if a busy machine repeats a FIN, the kernel takes that connection for closed.
    [Fact]
    public async Task The_kernel_keeps_the_translation_of_a_half_closed_connection()
    {
        await Cluster.Server.DeployAndWaitAsync(
            _stack,
            """
            services:
              srv: {image: busybox:1.36, stop_signal: SIGKILL, command: nc -ll -p 7001 -e sleep 9999}
              cli:
                image: busybox:1.36
                stop_signal: SIGKILL
                command: sh -c 'while :; do echo | nc srv 7001 & sleep 2; done'
                deploy: {placement: {constraints: [node.hostname == m2]}}
            """,
            Ct
        );

        // Until its FIN is acknowledged, an entry has a timeout of five minutes.
        await WaitAsync(
            async () =>
                Regex
                    .Matches(await RunOnAsync("m2", "cat", "/proc/net/nf_conntrack"), @"(\d+) CLOSE_WAIT .* dport=7001")
                    .Any(entry =>
                        int.Parse(entry.Groups[1].Value, CultureInfo.InvariantCulture) > TimeSpan.SecondsPerDay
                    ),
            "a half-closed connection is kept for more than a day"
        );
    }

    private async Task<string> GetStatusAsync(string path, string login) => (await GetAsync(path, login))[^3..];

    /// <returns>The body, followed by the status code.</returns>
    private Task<string> GetAsync(string path, string login) =>
        RunOnAsync(
            "m3",
            "curl",
            "-s",
            "-m",
            "30",
            "--noproxy",
            "*",
            "-w",
            "%{http_code}",
            "-u",
            login,
            "-H",
            "Host: guard.test",
            $"http://127.0.0.1/{path}"
        );

    private async Task<string> RunOnAsync(string machine, params string[] command)
    {
        var network = Cluster.Lab.Machines.Single(m => m.Name == machine).Network;
        return (await HostTool.TryRunAsync(Ct, [.. network.Enter, .. command])).Output;
    }

    private Task<TimeSpan> WaitAsync(Func<Task<bool>> condition, string claim) =>
        Eventually.HoldsAsync(
            _ => condition(),
            3 * Eventually.WaitTimeout,
            () => Cluster.FormatDiagnosticsAsync(claim),
            Ct
        );
}
