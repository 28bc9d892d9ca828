using System.Globalization;
using System.Net;
using System.Net.Quic;
using Gantry.ClusterTests.Testing;
using Gantry.DockerTests.Testing;
using Gantry.Model.Ingress;

namespace Gantry.ClusterTests.Operations;

/// <summary>Requests from outside reach ready tasks by host and path, whatever ends or starts beside them.</summary>
[Collection(nameof(Alone))]
public sealed class IngressTests(SharedServer shared) : IClassFixture<SharedServer>, IAsyncLifetime
{
    private const int Clients = 4;

    /// <summary>The promise is one second, for the published binary. A debug build compiles itself first.</summary>
    private static readonly TimeSpan BackWithin = TimeSpan.FromSeconds(GantryBinary.IsDebugBuild ? 5 : 1);

    private readonly DirectoryInfo _project = Directory.CreateTempSubdirectory("gt-ingress-");
    private readonly string _stack = RandomStack.Named("ingress");
    private readonly HttpClient _http = new(new SocketsHttpHandler { PooledConnectionLifetime = TimeSpan.Zero, UseProxy = false, AllowAutoRedirect = false });

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await RunAsync("stack", "rm", _stack, "--yes");
        _http.Dispose();
        _project.Delete(recursive: true);
    }

    [Fact]
    public async Task A_killed_process_is_replaced_within_a_second_and_the_worker_is_not_needed_for_it()
    {
        (await DeployAsync("v1")).Expect(0);
        await UntilAnsweredAsync("v1");
        var folder = await FolderAsync();

        await shared.Process.KillAsync(Ct);
        await HostTool.RunAsync(Ct, "kill", "-KILL", $"{ProcessOf(folder)}");
        var start = TimeProvider.System.GetTimestamp();
        var answer = await GetAsync("/");
        var after = TimeProvider.System.GetElapsedTime(start);
        await shared.Process.StartAgainAsync(Ct);

        Assert.Equal("v1", answer);
        Assert.InRange(after, TimeSpan.Zero, BackWithin);
    }

    [Fact]
    public async Task A_killed_keeper_is_replaced_while_the_connections_of_the_old_one_go_on()
    {
        (await DeployAsync("v1")).Expect(0);
        await UntilAnsweredAsync("v1");
        var folder = await FolderAsync();
        var killed = folder.Keeper;
        var slow = GetAsync("/cgi-bin/slow");

        await HostTool.RunAsync(Ct, "kill", "-KILL", $"{killed}");
        await shared.Process.UntilAsync(_ => Task.FromResult(folder.Keeper is { } next && next != killed), Eventually.Patience, "another keeper runs", Ct);

        await UntilAnsweredAsync("v1");
        Assert.Equal("slow v1", await slow);
    }

    [Fact]
    public async Task It_may_hold_as_many_connections_as_the_machine_permits()
    {
        (await DeployAsync("v1")).Expect(0);
        await UntilAnsweredAsync("v1");

        var limit = (await File.ReadAllLinesAsync($"/proc/{ProcessOf(await FolderAsync())}/limits", Ct)).First(l => l.StartsWith("Max open files", StringComparison.Ordinal)).Split(' ', StringSplitOptions.RemoveEmptyEntries);

        Assert.Equal(limit[4], limit[3]);
    }

    [Fact]
    public async Task No_request_is_lost_while_the_service_is_updated()
    {
        (await DeployAsync("v1")).Expect(0);
        await UntilAnsweredAsync("v1");
        using var updated = CancellationTokenSource.CreateLinkedTokenSource(Ct);
        var clients = Enumerable.Range(0, Clients).Select(_ => Task.Run(() => AskAsync(updated.Token), Ct)).ToList();

        (await DeployAsync("v2")).Expect(0);
        await UntilAnsweredAsync("v2");
        await updated.CancelAsync();

        Assert.Equal(["v1", "v2"], (await Task.WhenAll(clients)).SelectMany(a => a).Distinct().Order());
    }

    [Fact]
    public async Task A_service_without_a_ready_task_is_named_at_once()
    {
        (await DeployAsync("v1")).Expect(0);
        await UntilAnsweredAsync("v1");

        (await RunAsync("service", "scale", $"{_stack}_web=0")).Expect(0);

        await UntilAnsweredAsync($"503: Service {_stack}_web has no ready task.");
    }

    [Fact]
    public async Task A_long_answer_goes_on_while_routes_change()
    {
        (await DeployAsync("v1")).Expect(0);
        await UntilAnsweredAsync("v1");
        var slow = GetAsync("/cgi-bin/slow");

        (await DeployAsync("v1", "path: /, ")).Expect(0);
        (await DeployAsync("v1", "headers: {response: {X-New: yes}}, ")).Expect(0);

        Assert.Equal("slow v1", await slow);
    }

    [Fact]
    public async Task Https_has_a_certificate_of_the_cluster_and_plain_http_leads_there()
    {
        (await DeployAsync("v1", "tls: internal, ")).Expect(0);
        await UntilAnsweredAsync($"308: {new Uri(shared.Process.IngressTls, "/").OriginalString.Replace("127.0.0.1", $"{_stack}.test", StringComparison.Ordinal)}");
        var authority = (await RunAsync("certificate", "inspect", "internal-ca", "--pem")).Expect(0).Output;

        await shared.Process.UntilAsync(async _ => await SecureClient.GetAsync(shared.Process, $"{_stack}.test", "/", authority, Ct) == "v1", Eventually.Patience, "HTTPS answers", Ct);
    }

    /// <summary>No package of Debian has libmsquic: put it on <c>LD_LIBRARY_PATH</c> for the second half.</summary>
    [Fact]
    public async Task Http3_is_announced_only_where_it_is_answered_also_by_a_new_process()
    {
        (await DeployAsync("v1", "tls: internal, ")).Expect(0);
        var authority = (await RunAsync("certificate", "inspect", "internal-ca", "--pem")).Expect(0).Output;
        await UntilAsync(HttpVersion.Version20, $"v1 {(QuicConnection.IsSupported ? $"h3=\":{shared.Process.IngressTls.Port}\"" : "")}");
        if (!QuicConnection.IsSupported)
            return;

        await UntilAsync(HttpVersion.Version30, "v1 ");
        var folder = await FolderAsync();
        var old = ProcessOf(folder);
        await HostTool.RunAsync(Ct, "kill", "-HUP", $"{folder.Keeper}");
        await shared.Process.UntilAsync(_ => Task.FromResult(!Directory.Exists($"/proc/{old}")), Eventually.Patience, "the old process has ended", Ct);
        await UntilAsync(HttpVersion.Version30, "v1 ");

        Task UntilAsync(Version version, string expected) => shared.Process.UntilAsync(async _ => await AskAsync(version) == expected, Eventually.Patience, $"HTTP/{version} answers {expected}", Ct);

        // A client of its own each time: one that was refused once does not try HTTP/3 again for minutes.
        async Task<string?> AskAsync(Version version)
        {
            using var handler = SecureClient.Trusting(authority);
            using var http = new HttpClient(handler);
            using var request = new HttpRequestMessage(HttpMethod.Get, shared.Process.IngressTls) { Version = version, VersionPolicy = HttpVersionPolicy.RequestVersionExact };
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
        (await DeployAsync("v1", "path: /api, strip_prefix: true, max_body_size: 1m, headers: {request: {X-A: 'a \"b\" {c}'}, response: {Server: ''}}, ")).Expect(0);
        var file = Path.Combine(_project.FullName, "Caddyfile");
        await File.WriteAllTextAsync(file, (await RunAsync("ingress", "export", "caddyfile")).Expect(0).Output, Ct);

        await HostTool.RunAsync(Ct, "caddy", "validate", "--adapter", "caddyfile", "--config", file);
    }

    private async Task<List<string>> AskAsync(CancellationToken ct)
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
            return response.IsSuccessStatusCode ? body : $"{(int)response.StatusCode}: {response.Headers.Location?.OriginalString ?? body}";
        }
        catch (HttpRequestException lost)
        {
            return $"lost: {lost.Message}";
        }
    }

    private Task<TimeSpan> UntilAnsweredAsync(string expected) =>
        shared.Process.UntilAsync(async _ => await GetAsync("/") == expected, Eventually.Patience, $"the ingress answers {expected}", Ct);

    private async Task<IngressRuntimeFolder> FolderAsync() => new($"/run/gantry/ingress/{(await shared.Process.Api.NodesAsync(Ct)).Items[0].Id}");

    private static int ProcessOf(IngressRuntimeFolder folder) =>
        int.Parse(Path.GetExtension(new FileInfo(folder.Control).LinkTarget ?? "").TrimStart('.'), CultureInfo.InvariantCulture);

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
        new GantryCommand(_project.FullName).RunAsync(CancellationToken.None, ["--host", $"unix://{shared.Process.SocketPath}", .. args]);
}
