using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text.RegularExpressions;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Network;

/// <summary><c>port-forward</c> and <c>cp</c>, from a client without SSH to a task on a worker.</summary>
public sealed class TunnelTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_deployer_copies_files_and_reaches_a_port_that_listens_only_in_the_container()
    {
        await using var cluster = await LabCluster.StartAsync(workers: 1, Ct);
        await cluster.AllowLateHeartbeatsAsync(Ct);
        var laptop = cluster.Lab.Switch.Neighbour;
        var gantry = await cluster.Server.CreateDeployerAsync(Ct, laptop);
        await cluster.Server.DeployAndWaitAsync("shop", Compose("sha256sum; echo v1"), Ct);

        await CheckCopiesAsync(gantry);
        await CheckPortAsync(cluster, gantry, laptop);

        var events = await cluster.Server.Api.GetTextAsync(EventApi.List, Ct);
        Assert.Contains("ci copied files to /data in shop_main.1.", events, StringComparison.Ordinal);
        Assert.Equal(2, Regex.Count(events, "ci connected to port 7000 of shop_main.1."));
    }

    // As for a slow query, nothing is sent in either direction meanwhile.
    [Fact]
    [Trait(Tier.Name, Tier.Faults)]
    public async Task A_connection_outlasts_ten_idle_minutes()
    {
        await using var cluster = await LabCluster.StartAsync(workers: 1, Ct);
        var laptop = cluster.Lab.Switch.Neighbour;
        var gantry = await cluster.Server.CreateDeployerAsync(Ct, laptop);
        await cluster.Server.DeployAndWaitAsync("shop", Compose("sleep 600; echo late"), Ct);

        await gantry.WatchAsync(
            ["port-forward", "shop_main", "7000"],
            async line =>
            {
                using var socket = NetworkNamespace.Open(
                    $"/run/netns/{laptop.Name}",
                    SocketType.Stream,
                    ProtocolType.Tcp
                );
                await socket.ConnectAsync(IPEndPoint.Parse(line.Split(' ')[1]), Ct);
                using var reader = new StreamReader(new NetworkStream(socket));
                Assert.Equal("late", await reader.ReadLineAsync(Ct));
                return true;
            },
            Ct
        );
    }

    /// <param name="reply">The script for each connection. sha256sum answers when the client has closed its side.</param>
    private static string Compose(string reply) =>
        $$"""
            services:
              main:
                image: busybox:1.36
                command: [sh, -c, "mkdir /data; chown 70 /data; echo '{{reply}}' >/reply; exec nc -ll -p 7000 -e sh /reply"]
                stop_signal: SIGKILL
                network_mode: none
                tmpfs: [/cache]
                deploy: {placement: {constraints: [node.name == m2]} }
            """;

    private static async Task CheckCopiesAsync(GantryCommand gantry) =>
        (
            await gantry.RunScriptAsync(
                """
                fails() { if "$@" 2>error; then exit 1; fi; }
                inside() { gantry exec shop_main sh -c "$1"; }
                mkdir -p site/sub; head -c 3M /dev/urandom >site/sub/large; echo hello >site/run; chmod 750 site/run; ln -s run site/link

                gantry cp site shop_main:/data
                gantry cp site/. shop_main.1:/data
                gantry cp site/run shop_main:/data/renamed
                [ "$(inside 'cat /data/site/run /data/link /data/renamed; stat -c %u /data' | xargs)" = "hello hello hello 70" ]

                gantry cp shop_main:/data/site copy
                diff -r --no-dereference site copy; [ "$(stat -c %a copy/run)" = 750 ]
                mkdir content; gantry cp shop_main:/data/site/. content; diff -r --no-dereference site content
                gantry cp shop_main:/data/renamed content; gantry cp shop_main:/data/renamed other; cmp other content/renamed
                gantry cp shop_main:/data/site - | gantry cp - shop_main:/data/sub; inside 'cmp /data/sub/large /data/sub/site/sub/large'

                fails gantry cp shop_main:/missing .
                fails gantry cp site/run shop_main:/cache/run; grep -q memory error
                inside 'ln -s /cache /link'; fails gantry cp site/run shop_main:/link/run
                tar -C site -cf cut.tar sub; truncate -s 1M cut.tar; fails gantry cp - shop_main:/data <cut.tar
                fails gantry cp - shop_main:/data </dev/null
                mkdir empty; gantry cp empty/. shop_main:/data
                echo file >sub; fails gantry cp sub shop_main:/data; inside 'cmp /data/sub/large /data/site/sub/large'
                """,
                Ct
            )
        ).ExpectSuccess();

    private static async Task CheckPortAsync(LabCluster cluster, GantryCommand gantry, HostNamespace laptop)
    {
        var exitCode = await gantry.WatchAsync(
            ["port-forward", "shop_main", "7000"],
            async line =>
            {
                var endpoint = IPEndPoint.Parse(line.Split(' ')[1]);
                Assert.Equal(IPAddress.Loopback, endpoint.Address);
                using (var broken = await ConnectAsync(endpoint))
                    broken.Close(timeout: 0);
                Assert.Equal(
                    ["v1", "v1", "v1"],
                    await Task.WhenAll(AskAsync(endpoint, 20 << 20), AskAsync(endpoint, 1), AskAsync(endpoint, 0))
                );

                await cluster.Server.DeployAndWaitAsync("shop", Compose("sha256sum; echo v2"), Ct);
                Assert.Equal("v2", await AskAsync(endpoint, 1));
                await cluster.Server.Api.TryRemoveAsync("shop", Ct);
                return false;
            },
            Ct
        );
        Assert.Equal(ExitCode.NotFound, exitCode);

        async Task<Socket> ConnectAsync(IPEndPoint endpoint)
        {
            var socket = NetworkNamespace.Open($"/run/netns/{laptop.Name}", SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(endpoint, Ct);
            return socket;
        }

        async Task<string> AskAsync(IPEndPoint endpoint, int bytes)
        {
            var data = RandomNumberGenerator.GetBytes(bytes);
            await using var stream = new NetworkStream(await ConnectAsync(endpoint), ownsSocket: true);
            await stream.WriteAsync(data, Ct);
            stream.Socket.Shutdown(SocketShutdown.Send);
            using var reader = new StreamReader(stream);
            var lines = (await reader.ReadToEndAsync(Ct)).Split('\n');
            Assert.StartsWith(Convert.ToHexStringLower(SHA256.HashData(data)), lines[0], StringComparison.Ordinal);
            return lines[1];
        }
    }
}
