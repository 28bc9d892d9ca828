using System.Net;
using System.Net.Sockets;
using Gantry.Ingress.Connections;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Ingress;

/// <summary>A request lasts as long as its task, and no longer.</summary>
[MostlyWaits]
public sealed class LongRequestTests
{
    private const string Application = """
        import os, time
        def app(environ, start_response):
            method, path = environ["REQUEST_METHOD"], environ["PATH_INFO"]
            if method == "POST" or path != "/":
                os.write(1, f"began {method} {path}\n".encode())
            start_response("200 OK", [])
            if path.startswith("/long"):
                time.sleep(60)
            if path == "/crash":
                time.sleep(600)
            return [b"done"]
        """;

    private const string Compose = """
        services:
          web:
            image: lab/debian:12
            command: gunicorn --bind :8000 --chdir /app ${OPTIONS} app:app
            configs: [{source: app, target: /app/app.py}]
            environment: {VERSION: "${VERSION}"}
            stop_grace_period: 2m
            deploy: {replicas: 3, update_config: {order: start-first, parallelism: 3}}
            x-gantry: {ingress: {host: shop.test, port: 8000}}
        configs:
          app: {file: app.py}
        """;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_release_of_gunicorn_under_requests_of_a_minute_loses_none_and_runs_each_POST_once()
    {
        await using var cluster = await LabCluster.StartAsync(workers: 1, Ct);
        await cluster.AllowLateHeartbeatsAsync(Ct);

        // The worker runs only the ingress.
        var edge = cluster.Workers[0].Machine;
        await cluster.Server.RunScriptAsync($"gantry node cordon {edge.Name}", Ct);
        await ShopImages.LoadAsync(["lab/debian:12"], [cluster.ServerMachine], Ct);
        var folder = Directory.CreateDirectory($"{cluster.ClientFolder}/shop").FullName;
        await File.WriteAllTextAsync($"{folder}/app.py", Application, Ct);
        await File.WriteAllTextAsync($"{folder}/compose.yaml", Compose, Ct);
        var curl =
            $"nsenter --net=/run/netns/{cluster.Lab.Switch.Neighbour.Name} curl -s -m 100 -H 'Host: shop.test' -w ' %{{http_code}}\\n' http://{edge.Address}";

        var answers = await RunAsync(
            $$"""
            export OPTIONS='--threads 8 --timeout 120 --graceful-timeout 120'
            VERSION=1 gantry deploy shop >&2
            {{curl}}/ --retry 30 --retry-all-errors --retry-delay 1 --fail >&2
            for n in 1 2 3; do
              {{curl}}/long/get-$n >answer-get-$n &
              {{curl}}/long/post-$n -X POST >answer-post-$n &
              {{curl}}/long/form-$n -d a=b >answer-form-$n &
            done
            for _ in $(seq 100); do [ "$(gantry logs shop | grep -c 'began.*/long')" != 9 ] || break; sleep 0.2; done
            trap 'touch released' EXIT
            (n=0; until [ -e released ]; do n=$((n + 1)); {{curl}}/short/$n -X POST; sleep 0.1; done >answer-short) &
            VERSION=2 gantry deploy shop >&2
            touch released
            wait
            cat answer-*
            """
        );

        var log = await RunAsync("gantry logs shop | grep -o 'began .*'");
        Assert.All(answers, answer => Assert.Equal("done 200", answer));
        Assert.Equal(answers.Length, log.Length);
        Assert.Distinct(log);

        // gunicorn kills a worker that takes longer than its timeout, which drops the connection.
        var crashes = await RunAsync(
            $"""
            VERSION=3 OPTIONS='--timeout 3' gantry deploy shop >&2
            {curl}/crash -X POST >/dev/null
            {curl}/crash >/dev/null
            gantry logs shop | grep -o 'began .* /crash' | sort
            """
        );
        Assert.Equal(["began GET /crash", "began GET /crash", "began POST /crash"], crashes);

        async Task<string[]> RunAsync(string script) =>
            (await cluster.Server.RunScriptAsync($"cd {folder}\n{script}", Ct)).Trim().Split('\n');
    }

    [Fact]
    public async Task A_request_to_a_task_that_has_left_its_route_ends_when_its_node_stays_silent()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var port = ((IPEndPoint)listener.LocalEndpoint).Port;
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(listener.LocalEndpoint, Ct);
        using var retired = new CancellationTokenSource();
        await using var connection = new TaskSocketStream(socket, TimeProvider.System, retired.Token);
        var table = $"inet silent{port}";
        await HostTool.RunAsync(
            Ct,
            "nft",
            $"table {table} {{ chain input {{ type filter hook input priority 0; tcp dport {port} drop; }}; }}"
        );
        try
        {
            await connection.WriteAsync("GET / HTTP/1.1\r\n\r\n"u8.ToArray(), Ct);
            var response = connection.ReadAsync(new byte[1], Ct).AsTask();

            await retired.CancelAsync();

            await Assert.ThrowsAsync<IOException>(() => response.WaitAsync(TimeSpan.FromMinutes(3), Ct));
        }
        finally
        {
            await HostTool.RunAsync(Ct, "nft", $"delete table {table}");
        }
    }
}
