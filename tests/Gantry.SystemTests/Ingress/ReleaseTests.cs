using System.Net.Sockets;
using System.Text;
using Gantry.SystemTests.Testing;
using Gantry.Testing;

namespace Gantry.SystemTests.Ingress;

/// <summary>Updates on a real engine: no client notices them.</summary>
public sealed class ReleaseTests(SharedServer shared) : IClassFixture<SharedServer>, IAsyncLifetime
{
    private const int Clients = 4;

    /// <summary>Without a timeout, a client would wait forever on a silently dropped connection.</summary>
    private static readonly TimeSpan MaxAnswer = TimeSpan.FromSeconds(30);

    private readonly DirectoryInfo _project = Directory.CreateTempSubdirectory("gt-release-");
    private readonly string _stack = RandomStack.CreateName("release");
    private readonly int _port = Ports.FindFree();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await RunAsync("stack", "rm", _stack, "--yes");
        _project.Delete(recursive: true);
    }

    [Fact]
    public async Task No_request_is_lost_during_repeated_service_updates()
    {
        (await DeployAsync("v1")).ExpectSuccess();
        using var updated = CancellationTokenSource.CreateLinkedTokenSource(Ct);
        var clients = Enumerable
            .Range(0, Clients)
            .Select(_ => Task.Run(() => SendRequestsAsync(updated.Token), Ct))
            .ToList();
        foreach (var version in new[] { "v2", "v3", "v4" })
            (await DeployAsync(version)).ExpectSuccess();
        await updated.CancelAsync();

        var answers = (await Task.WhenAll(clients)).SelectMany(a => a).ToList();
        Assert.All(answers, answer => Assert.StartsWith("v", answer, StringComparison.Ordinal));
        Assert.Equal(["v1", "v2", "v3", "v4"], answers.Distinct().Order());
        Assert.Equal("v4", await GetAsync("/", Ct));
    }

    /// <summary>swarmkit#1171.</summary>
    [Fact]
    public async Task Old_tasks_keep_their_ports_while_an_update_that_changes_ports_runs_or_fails()
    {
        var host = $"{_stack}.test";
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false })
        {
            DefaultRequestHeaders = { Host = host, ConnectionClose = true },
        };
        (await DeployWithAsync($"{_port}:80", 80)).ExpectSuccess();
        await shared.Process.WaitUntilAsync(
            async _ => await AnswerAsync(shared.Process.Ingress) == "80",
            Eventually.WaitTimeout,
            "the ingress answers",
            Ct
        );

        var update = DeployWithAsync($"{_port}:81", 81);
        Assert.Equal(["80", "81"], await AnswersUntilAsync(update));
        (await update).ExpectSuccess();

        var failing = DeployWithAsync($"{Ports.FindFree()}:82", 82, before: "sleep 3; exit 1");
        Assert.Equal(["81"], await AnswersUntilAsync(failing));
        Assert.NotEqual(0, (await failing).ExitCode);

        async Task<CommandOutcome> DeployWithAsync(string published, int port, string before = "true")
        {
            await File.WriteAllTextAsync(
                Path.Combine(_project.FullName, "compose.yaml"),
                $$"""
                services:
                  web:
                    image: busybox:1.36
                    init: true
                    command: [sh, -c, "{{before}}; printf {{port}} >/index.html; exec httpd -f -p {{port}} -h /"]
                    ports: ["{{published}}"]
                    healthcheck: {test: "wget -q -O /dev/null 127.0.0.1:{{port}}", interval: 1s, timeout: 30s, start_period: 1m}
                    deploy: {replicas: 2, update_config: {parallelism: 1, monitor: 1s} }
                    x-gantry: {ingress: {host: {{host}}, port: {{port}} } }
                """,
                Ct
            );
            return await RunAsync("deploy", _stack, "-f", "compose.yaml", "--yes");
        }

        async Task<SortedSet<string>> AnswersUntilAsync(Task end)
        {
            SortedSet<string> answers = [];
            while (!end.IsCompleted)
                answers.UnionWith([
                    await AnswerAsync(new Uri($"http://127.0.0.1:{_port}")),
                    await AnswerAsync(shared.Process.Ingress),
                ]);
            return answers;
        }

        async Task<string> AnswerAsync(Uri address)
        {
            try
            {
                return await http.GetStringAsync(address, Ct);
            }
            catch (HttpRequestException ex)
            {
                return $"{address}: {ex.Message}";
            }
        }
    }

    [Fact]
    public async Task A_container_being_replaced_finishes_its_slow_request()
    {
        (await DeployAsync("v1")).ExpectSuccess();
        var slow = GetAsync("/cgi-bin/slow", Ct);

        (await DeployAsync("v2")).ExpectSuccess();

        Assert.Equal("slow v1", await slow);
    }

    private async Task<List<string>> SendRequestsAsync(CancellationToken ct)
    {
        var answers = new List<string>();
        while (!ct.IsCancellationRequested)
            answers.Add(await GetAsync("/", Ct));
        return answers;
    }

    /// <summary>Over a connection of its own, as a client without keep-alive.</summary>
    private async Task<string> GetAsync(string path, CancellationToken ct)
    {
        using var bounded = CancellationTokenSource.CreateLinkedTokenSource(ct);
        bounded.CancelAfter(MaxAnswer);
        try
        {
            using var client = new TcpClient();
            await client.ConnectAsync("127.0.0.1", _port, bounded.Token);
            var stream = client.GetStream();
            await stream.WriteAsync(Encoding.ASCII.GetBytes($"GET {path} HTTP/1.0\r\n\r\n"), bounded.Token);
            using var reader = new StreamReader(stream);
            var answer = await reader.ReadToEndAsync(bounded.Token);
            return answer.TrimEnd().Split('\n')[^1];
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            return $"lost: no answer in {MaxAnswer.TotalSeconds} s";
        }
        catch (Exception ex) when (ex is IOException or SocketException)
        {
            return $"lost: {ex.Message}";
        }
    }

    private async Task<CommandOutcome> DeployAsync(string version)
    {
        var script =
            $"mkdir -p /www/cgi-bin; echo {version} > /www/index.html; "
            + $"printf '#!/bin/sh\\necho; sleep 2; echo slow {version}' > /www/cgi-bin/slow; chmod +x /www/cgi-bin/slow; exec httpd -f -p 8080 -h /www";
        var compose = $$"""
            services:
              web:
                image: busybox:1.36
                command: ["sh", "-c", "{{script.Replace("\\", "\\\\", StringComparison.Ordinal)}}"]
                stop_signal: SIGKILL
                ports: ["{{_port}}:8080"]
                healthcheck: {test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:8080/"], interval: 1s, timeout: 30s}
                deploy: {replicas: 2}
            """;
        await File.WriteAllTextAsync(Path.Combine(_project.FullName, "compose.yaml"), compose, Ct);
        return await RunAsync("deploy", _stack, "-f", Path.Combine(_project.FullName, "compose.yaml"), "--yes");
    }

    private Task<CommandOutcome> RunAsync(params string[] args) =>
        new GantryCommand(_project.FullName).RunAsync(
            CancellationToken.None,
            ["--host", $"unix://{shared.Process.SocketPath}", .. args]
        );
}
