using System.Globalization;
using System.Net;
using System.Net.Quic;
using System.Net.Sockets;
using System.Text;
using Gantry.Cli.Output;
using Gantry.Host.Files;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Ingress;

/// <summary>
/// Tests that external requests reach ready tasks by host and path while other processes stop and start.
/// </summary>
/// <remarks>Runs alone, because it changes the modification time of the binary.</remarks>
[Collection(nameof(Alone))]
public sealed class IngressTests(SharedServer shared) : IClassFixture<SharedServer>, IAsyncLifetime
{
    private const int Clients = 4;

    private readonly DirectoryInfo _project = Directory.CreateTempSubdirectory("gt-ingress-");
    private readonly string _stack = RandomStack.CreateName("ingress");
    private readonly HttpClient _http = new(
        new SocketsHttpHandler
        {
            PooledConnectionLifetime = TimeSpan.Zero,
            UseProxy = false,
            AllowAutoRedirect = false,
        }
    );

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await RunAsync("stack", "rm", _stack, "--yes");
        _http.Dispose();
        _project.Delete(recursive: true);
    }

    [Fact]
    public async Task A_killed_ingress_process_is_replaced_without_the_worker()
    {
        (await DeployAsync("v1")).ExpectSuccess();
        await WaitUntilAnsweredAsync("v1");
        var folder = await FolderAsync();

        await shared.Process.KillAsync(Ct);
        await HostTool.RunAsync(Ct, "kill", "-KILL", $"{folder.Proxy}");
        var answer = await GetAsync("/");
        await shared.Process.StartAgainAsync(Ct);

        Assert.Equal("v1", answer);
    }

    [Fact]
    public async Task A_frozen_ingress_is_restarted_and_answers_the_requests_that_have_waited()
    {
        (await DeployAsync("v1")).ExpectSuccess();
        await WaitUntilAnsweredAsync("v1");
        var folder = await FolderAsync();

        await HostTool.RunAsync(Ct, "kill", "-STOP", $"{folder.Proxy}", $"{folder.Keeper}");

        Assert.Equal("v1", await GetAsync("/"));
    }

    [Fact]
    public async Task A_process_that_is_replaced_answers_the_connections_that_it_has_accepted()
    {
        (await DeployAsync("v1")).ExpectSuccess();
        await WaitUntilAnsweredAsync("v1");
        var folder = await FolderAsync();
        var oldSocket = folder.GetSocketPath(folder.Proxy!.Value);
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, shared.Process.Ingress.Port, Ct);

        await HostTool.RunAsync(Ct, "kill", "-HUP", $"{folder.Keeper}");
        await shared.Process.WaitUntilAsync(
            async ct =>
                !(await File.ReadAllTextAsync("/proc/net/unix", ct)).Contains(oldSocket, StringComparison.Ordinal),
            Eventually.WaitTimeout,
            "the old process stops",
            Ct
        );
        await WaitUntilAnsweredAsync("v1");
        await client
            .GetStream()
            .WriteAsync(Encoding.ASCII.GetBytes($"GET / HTTP/1.1\r\nHost: {_stack}.test\r\n\r\n"), Ct);

        using var reader = new StreamReader(client.GetStream());
        Assert.Matches("(?s)^HTTP/1.1 200 .*Connection: close", await reader.ReadToEndAsync(Ct));
    }

    [Fact]
    public async Task A_killed_supervisor_is_replaced_while_existing_connections_stay_open()
    {
        (await DeployAsync("v1")).ExpectSuccess();
        await WaitUntilAnsweredAsync("v1");
        var folder = await FolderAsync();
        var killed = folder.Keeper;
        var slow = GetAsync("/cgi-bin/slow");

        await HostTool.RunAsync(Ct, "kill", "-KILL", $"{killed}");
        await shared.Process.WaitUntilAsync(
            _ => Task.FromResult(folder.Keeper is { } next && next != killed),
            Eventually.WaitTimeout,
            "another keeper runs",
            Ct
        );

        await WaitUntilAnsweredAsync("v1");
        Assert.Equal("slow v1", await slow);
    }

    [Fact]
    public async Task An_ingress_that_starts_anew_knows_its_routes_at_the_first_request()
    {
        (await DeployAsync("v1")).ExpectSuccess();
        await WaitUntilAnsweredAsync("v1");
        var folder = await FolderAsync();
        await shared.Process.TerminateAsync(Ct);
        await HostTool.RunAsync(Ct, "kill", $"{folder.Keeper}");
        await Eventually.HoldsAsync(
            _ => Task.FromResult(!Directory.Exists(folder.Path)),
            Eventually.WaitTimeout,
            () => Task.FromResult("the ingress has ended"),
            Ct
        );

        var starting = shared.Process.StartAgainAsync(Ct);
        var answer = "";
        await Eventually.HoldsAsync(
            async _ => !(answer = await GetAsync("/")).StartsWith("lost", StringComparison.Ordinal),
            Eventually.WaitTimeout,
            () => Task.FromResult(answer),
            Ct
        );
        await starting;

        Assert.Equal("v1", answer);
    }

    [Fact]
    public async Task Ten_thousand_idle_and_slow_clients_do_not_block_other_clients()
    {
        (await DeployAsync("v1")).ExpectSuccess();
        await WaitUntilAnsweredAsync("v1");
        var limit = (await File.ReadAllLinesAsync($"/proc/{(await FolderAsync()).Proxy}/limits", Ct))
            .First(l => l.StartsWith("Max open files", StringComparison.Ordinal))
            .Split(' ', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(limit[4], limit[3]);
        var idle = Enumerable
            .Range(0, 10_000)
            .Select(_ => new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp))
            .ToList();
        try
        {
            foreach (var (index, client) in idle.Index())
            {
                await client.ConnectAsync(IPAddress.Loopback, shared.Process.Ingress.Port, Ct);
                if (index % 10 == 0)
                    await client.SendAsync("GET / HTTP/1.1\r\nHo"u8.ToArray(), Ct);
            }

            Assert.Equal("v1", await GetAsync("/"));
            Assert.DoesNotContain(idle, client => client.Poll(0, SelectMode.SelectRead));
        }
        finally
        {
            idle.ForEach(client => client.Dispose());
        }
    }

    [Fact]
    public async Task Neither_a_worker_restart_nor_an_upgrade_interrupts_a_response()
    {
        (await DeployAsync("v1")).ExpectSuccess();
        await WaitUntilAnsweredAsync("v1");
        var folder = await FolderAsync();
        var old = folder.Proxy;
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(shared.Process.Ingress, "/cgi-bin/held"))
        {
            Headers = { Host = $"{_stack}.test" },
        };
        using var held = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Ct);

        await shared.Process.TerminateAsync(Ct);
        await shared.Process.StartAgainAsync(Ct);
        Assert.Equal("v1", await GetAsync("/"));
        Assert.Equal(old, folder.Proxy);

        // A binary with a different modification time counts as an upgrade.
        await shared.Process.TerminateAsync(Ct);
        await HostTool.RunAsync(Ct, "touch", GantryBinary.Path);
        await shared.Process.StartAgainAsync(Ct);
        await shared.Process.WaitUntilAsync(
            _ => Task.FromResult(folder.Proxy != old),
            Eventually.WaitTimeout,
            "another process answers",
            Ct
        );
        Assert.Equal("v1", await GetAsync("/"));
        foreach (var container in await shared.Process.Cluster.GetRunningAsync(_stack, Ct))
            await HostTool.RunAsync(Ct, "docker", "exec", container.Id, "touch", "/go");

        Assert.Equal("begun\nended\n", await held.Content.ReadAsStringAsync(Ct));
    }

    [Fact]
    public async Task Commands_show_pause_and_check_the_routes_and_requests_are_logged_and_counted()
    {
        var (bought, key) = SecureClient.SelfSigned($"{_stack}.test");
        await File.WriteAllTextAsync(Path.Combine(_project.FullName, "cert.pem"), bought, Ct);
        await File.WriteAllTextAsync(Path.Combine(_project.FullName, "key.pem"), key, Ct);
        (await RunAsync("certificate", "create", _stack, "--cert", "cert.pem", "--key", "key.pem")).ExpectSuccess();
        (await DeployAsync("v1", $"tls: {_stack}, plain_http: serve, health: {{path: /}}, ")).ExpectSuccess();
        await shared.Process.WaitUntilAsync(
            async _ => await SecureClient.GetAsync(shared.Process, $"{_stack}.test", "/", bought, Ct) == "v1",
            Eventually.WaitTimeout,
            "HTTPS answers",
            Ct
        );

        Assert.Equal(
            1,
            (await HostTool.TryRunAsync(Ct, "grep", "-rlaF", key.Split('\n')[2], shared.Process.DataDirectory)).ExitCode
        );
        Assert.Contains("here", (await RunAsync("ingress", "ls")).ExpectSuccess().Output, StringComparison.Ordinal);
        Assert.Contains(
            $"{_stack}.test",
            (await RunAsync("ingress", "routes")).ExpectSuccess().Output,
            StringComparison.Ordinal
        );
        Assert.Contains(
            $"{_stack}.test",
            (await RunAsync("certificate", "ls")).ExpectSuccess().Output,
            StringComparison.Ordinal
        );
        (await RunAsync("certificate", "rm", _stack)).Expect(ExitCode.Error);
        (await RunAsync("network", "check", $"{_stack}_web")).ExpectSuccess();

        (await RunAsync("ingress", "pause", $"{_stack}_web")).ExpectSuccess();
        var config = (await FolderAsync()).Config;
        await shared.Process.WaitUntilAsync(
            async ct =>
                (await File.ReadAllTextAsync(config, ct)).Contains("\"isPaused\":true", StringComparison.Ordinal),
            Eventually.WaitTimeout,
            "the ingress is paused",
            Ct
        );
        var waiting = GetAsync("/?waited");
        Assert.Contains(
            "paused",
            (await RunAsync("ingress", "routes")).ExpectSuccess().Output,
            StringComparison.OrdinalIgnoreCase
        );
        Assert.False(waiting.IsCompleted);
        (await RunAsync("ingress", "resume", $"{_stack}_web")).ExpectSuccess();
        Assert.Equal("v1", await waiting);

        var log = Path.Combine(shared.Process.DataDirectory, "ingress-access.log");
        await shared.Process.WaitUntilAsync(
            async ct =>
                File.Exists(log)
                && (await File.ReadAllTextAsync(log, ct)).Contains($"{_stack}_web", StringComparison.Ordinal),
            Eventually.WaitTimeout,
            "the requests are logged",
            Ct
        );
        await UntilCountedAsync("gantry_ingress_requests_total");
        await UntilCountedAsync("gantry_ingress_request_duration_seconds_sum");
        (await RunAsync("stack", "rm", _stack, "--yes")).ExpectSuccess();
        (await RunAsync("certificate", "rm", _stack)).ExpectSuccess();
    }

    [Fact]
    public async Task No_request_is_lost_while_the_service_is_updated()
    {
        (await DeployAsync("v1")).ExpectSuccess();
        await WaitUntilAnsweredAsync("v1");
        using var updated = CancellationTokenSource.CreateLinkedTokenSource(Ct);
        var clients = Enumerable
            .Range(0, Clients)
            .Select(_ => Task.Run(() => RequestAsync(updated.Token), Ct))
            .ToList();

        (await DeployAsync("v2")).ExpectSuccess();
        await WaitUntilAnsweredAsync("v2");
        await updated.CancelAsync();

        Assert.Equal(["v1", "v2"], (await Task.WhenAll(clients)).SelectMany(a => a).Distinct().Order());
    }

    [Fact]
    public async Task A_request_to_a_service_without_a_ready_task_fails_fast_and_names_the_service()
    {
        (await DeployAsync("v1")).ExpectSuccess();
        await WaitUntilAnsweredAsync("v1");

        (await RunAsync("service", "scale", $"{_stack}_web=0")).ExpectSuccess();

        await WaitUntilAnsweredAsync($"503: Service {_stack}_web has no ready task.");
        await UntilCountedAsync("gantry_ingress_failures_total");
    }

    [Fact]
    public async Task A_long_response_continues_while_routes_change()
    {
        (await DeployAsync("v1")).ExpectSuccess();
        await WaitUntilAnsweredAsync("v1");
        var slow = GetAsync("/cgi-bin/slow");

        (await DeployAsync("v1", "path: /, ")).ExpectSuccess();
        (await DeployAsync("v1", "headers: {response: {X-New: yes}}, ")).ExpectSuccess();

        Assert.Equal("slow v1", await slow);
    }

    [Fact]
    public async Task HTTPS_uses_a_cluster_certificate_and_HTTP_redirects_to_it()
    {
        (await DeployAsync("v1", "tls: internal, ")).ExpectSuccess();
        await WaitUntilAnsweredAsync(
            $"308: {new Uri(shared.Process.IngressTls, "/").OriginalString.Replace("127.0.0.1", $"{_stack}.test", StringComparison.Ordinal)}"
        );
        var authority = (await RunAsync("certificate", "inspect", "internal-ca", "--pem")).ExpectSuccess().Output;

        await shared.Process.WaitUntilAsync(
            async _ => await SecureClient.GetAsync(shared.Process, $"{_stack}.test", "/", authority, Ct) == "v1",
            Eventually.WaitTimeout,
            "HTTPS answers",
            Ct
        );
    }

    /// <summary>No package of Debian has libmsquic: put it on <c>LD_LIBRARY_PATH</c> for the second half.</summary>
    [Fact]
    public async Task HTTP3_is_advertised_only_where_it_is_served_even_after_a_process_restart()
    {
        (await DeployAsync("v1", "tls: internal, ")).ExpectSuccess();
        var authority = (await RunAsync("certificate", "inspect", "internal-ca", "--pem")).ExpectSuccess().Output;
        await WaitUntilAsync(
            HttpVersion.Version20,
            $"v1 {(QuicConnection.IsSupported ? $"h3=\":{shared.Process.IngressTls.Port}\"" : "")}"
        );
        if (!QuicConnection.IsSupported)
            return;

        await WaitUntilAsync(HttpVersion.Version30, "v1 ");
        var folder = await FolderAsync();
        var old = folder.Proxy;
        await HostTool.RunAsync(Ct, "kill", "-HUP", $"{folder.Keeper}");
        await shared.Process.WaitUntilAsync(
            _ => Task.FromResult(!Directory.Exists($"/proc/{old}")),
            Eventually.WaitTimeout,
            "the old process has ended",
            Ct
        );
        await WaitUntilAsync(HttpVersion.Version30, "v1 ");

        Task WaitUntilAsync(Version version, string expected) =>
            shared.Process.WaitUntilAsync(
                async _ => await RequestAsync(version) == expected,
                Eventually.WaitTimeout,
                $"HTTP/{version} answers {expected}",
                Ct
            );

        // A client of its own each time: one that was refused once does not try HTTP/3 again for minutes.
        async Task<string?> RequestAsync(Version version)
        {
            using var handler = SecureClient.Trusting(authority);
            using var http = new HttpClient(handler);
            using var request = new HttpRequestMessage(HttpMethod.Get, shared.Process.IngressTls)
            {
                Version = version,
                VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            };
            request.Headers.Host = $"{_stack}.test";
            try
            {
                using var response = await http.SendAsync(request, Ct);
                return $"{(await response.Content.ReadAsStringAsync(Ct)).TrimEnd()} {(response.Headers.NonValidated.TryGetValues("Alt-Svc", out var announced) ? announced.ToString() : "")}";
            }
            catch (HttpRequestException)
            {
                return null;
            }
        }
    }

    [Fact]
    public async Task The_exported_caddyfile_is_valid()
    {
        (
            await DeployAsync(
                "v1",
                "path: /api, strip_prefix: true, max_body_size: 1m, headers: {request: {X-A: 'a \"b\" {c}'}, response: {Server: ''}}, "
            )
        ).ExpectSuccess();
        var file = Path.Combine(_project.FullName, "Caddyfile");
        await File.WriteAllTextAsync(
            file,
            (await RunAsync("ingress", "export", "caddyfile")).ExpectSuccess().Output,
            Ct
        );

        await HostTool.RunAsync(Ct, "caddy", "validate", "--adapter", "caddyfile", "--config", file);
    }

    private async Task<List<string>> RequestAsync(CancellationToken ct)
    {
        var answers = new List<string>();
        while (!ct.IsCancellationRequested)
            answers.Add(await GetAsync("/"));
        return answers;
    }

    /// <returns>The body, with the status before it if that is an error.</returns>
    private async Task<string> GetAsync(string path)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(shared.Process.Ingress, path));
        request.Headers.Host = $"{_stack}.test";
        try
        {
            using var response = await _http.SendAsync(request, Ct);
            var body = (await response.Content.ReadAsStringAsync(Ct)).TrimEnd();
            return response.IsSuccessStatusCode
                ? body
                : $"{(int)response.StatusCode}: {response.Headers.Location?.OriginalString ?? body}";
        }
        catch (HttpRequestException ex)
        {
            return $"lost: {ex.Message}";
        }
    }

    private Task<TimeSpan> WaitUntilAnsweredAsync(string expected) =>
        shared.Process.WaitUntilAsync(
            async _ => await GetAsync("/") == expected,
            Eventually.WaitTimeout,
            $"the ingress answers {expected}",
            Ct
        );

    private Task<TimeSpan> UntilCountedAsync(string metric) =>
        shared.Process.WaitUntilAsync(
            async ct =>
                (await _http.GetStringAsync(new Uri(shared.Process.Telemetry, "/metrics"), ct))
                    .Split('\n')
                    .Any(l =>
                        l.StartsWith($"{metric}{{service=\"{_stack}_web\"", StringComparison.Ordinal)
                        && double.Parse(l.Split(' ')[^1], CultureInfo.InvariantCulture) > 0
                    ),
            Eventually.WaitTimeout,
            $"{metric} counts the requests",
            Ct
        );

    private async Task<IngressRuntimeFolder> FolderAsync() =>
        new($"{IngressRuntimeFolder.Parent}/{(await shared.Process.Api.GetNodesAsync(Ct)).Items[0].Id}");

    private async Task<CommandOutcome> DeployAsync(string version, string options = "")
    {
        var compose = $$"""
            services:
              web:
                image: busybox:1.36
                command:
                  - sh
                  - -c
                  - |
                    mkdir -p /www/cgi-bin; echo {{version}} > /www/index.html
                    printf '#!/bin/sh\necho; sleep 3; echo slow {{version}}\n' > /www/cgi-bin/slow; chmod +x /www/cgi-bin/slow
                    printf '#!/bin/sh\necho; echo begun; until [ -e /go ]; do sleep 0.1; done; echo ended\n' > /www/cgi-bin/held; chmod +x /www/cgi-bin/held
                    exec httpd -f -p 8080 -h /www
                stop_signal: SIGKILL
                healthcheck: {test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:8080/"], interval: 1s, timeout: 30s}
                deploy: {replicas: 2}
                x-gantry:
                  ingress: {{{options}}host: {{_stack}}.test, port: 8080}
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
