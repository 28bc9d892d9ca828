using System.Collections.Concurrent;
using System.Net;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Ingress;

/// <summary>Releases while requests from one address come through the ingress.</summary>
public sealed class JudgedReleaseTests(SharedServer shared) : IClassFixture<SharedServer>, IAsyncLifetime
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private readonly string _stack = RandomStack.CreateName("judged");
    private readonly CancellationTokenSource _leaveCts = new();
    private readonly ConcurrentQueue<HttpStatusCode> _statuses = [];
    private Task _visiting = Task.CompletedTask;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await _leaveCts.CancelAsync();
        await _visiting;
        _leaveCts.Dispose();
        await shared.Process.RunScriptAsync($"gantry stack rm {_stack} --yes", Ct);
    }

    [Fact]
    public async Task A_program_that_listens_late_costs_no_request_and_is_still_judged()
    {
        await StartAsync(replicas: 1);

        (await DeployAsync(Serve(200, after: "sleep 5"))).ExpectSuccess();
        Assert.Equal([HttpStatusCode.OK], _statuses.Distinct());

        var failed = await DeployAsync(Serve(500, after: "sleep 5"));
        Assert.Contains("The new tasks have failed", failed.Errors, StringComparison.Ordinal);
        Assert.DoesNotContain(HttpStatusCode.BadGateway, _statuses);
    }

    [Theory]
    [InlineData("")]
    [InlineData("healthcheck: {test: 'pidof httpd', interval: 1s}")]
    public async Task A_task_that_stops_first_costs_no_request_in_an_update_a_rollback_or_a_restart(string check)
    {
        var keys = $"volumes: [/uploads]\n    {check}";
        await StartAsync(replicas: 1, visitors: 4, keys);

        (await DeployAsync(Serve(200, after: "sleep 2"), keys: keys)).ExpectSuccess();
        Assert.NotEqual(0, (await DeployAsync("exit 1", keys: keys)).ExitCode);
        await WaitForAsync($"gantry service restart {_stack}_web");
        await _leaveCts.CancelAsync();
        await _visiting;

        Assert.Equal([HttpStatusCode.OK], _statuses.Distinct());
    }

    [Fact]
    public async Task A_program_that_never_listens_is_rolled_back_and_costs_no_request()
    {
        await StartAsync(replicas: 1);

        var failed = await DeployAsync("sleep 1d", release: "progress_deadline: 8s");

        Assert.Contains("does not listen on port", failed.Errors, StringComparison.Ordinal);
        Assert.Equal([HttpStatusCode.OK], _statuses.Distinct());
    }

    [Fact]
    public async Task Errors_that_come_slowly_after_a_health_check_has_stopped_the_old_task_are_judged()
    {
        const string Check = "healthcheck: {test: 'true', interval: 1s}";
        await StartAsync(replicas: 1, visitors: 8);

        var failed = await DeployAsync(
            Serve(500).Replace("echo -e", "sleep 3; echo -e", StringComparison.Ordinal),
            keys: Check
        );

        Assert.Contains("The new tasks have failed", failed.Errors, StringComparison.Ordinal);
    }

    /// <summary>flagger#382 and flagger#1801.</summary>
    [Fact]
    public async Task A_canary_that_begins_to_fail_while_it_waits_is_rolled_back()
    {
        await StartAsync(replicas: 3);
        await DeployAsync(
            Serve(200, after: "touch /canary"),
            replicas: 3,
            "strategy: canary, steps: [{percent: 30}]",
            "--detach"
        );
        await WaitForAsync($"gantry deployment ls -o json | grep 'promote {_stack}'");

        await shared.Process.RunScriptAsync(
            $"for id in $(docker ps -q -f name={_stack}); do docker exec $id sh -c '[ ! -e /canary ] || echo 500 >/status' || true; done",
            Ct
        );

        await WaitForAsync($"gantry events | grep {_stack}_web | grep 'rolled back.*The new tasks have failed'");
    }

    private static string Serve(int status, string after = "true") =>
        $"""{after}; echo {status} >/status; mkdir /cgi-bin; printf '#!/bin/sh\necho -e "HTTP/1.1 $$(cat /status) X\\r\\n\\r"' >/cgi-bin/index.cgi; chmod +x /cgi-bin/*; exec httpd -f -h /""";

    private async Task StartAsync(int replicas, int visitors = 1, string keys = "")
    {
        (await DeployAsync(Serve(200), replicas, keys: keys)).ExpectSuccess();
        await WaitForAsync($"curl -fsH 'Host: {_stack}.test' {shared.Process.Ingress}");
        _visiting = Task.WhenAll(Enumerable.Range(0, visitors).Select(_ => VisitAsync(_leaveCts.Token)));
    }

    private async Task<CommandOutcome> DeployAsync(
        string script,
        int replicas = 1,
        string release = "",
        string options = "",
        string keys = ""
    )
    {
        var file = $"{shared.Process.Folder}/{_stack}.yaml";
        await File.WriteAllTextAsync(
            file,
            $$"""
            services:
              web:
                image: busybox:1.36
                stop_signal: SIGKILL
                command:
                  - sh
                  - -c
                  - |
                    {{script}}
                {{keys}}
                deploy: {replicas: {{replicas}} }
                x-gantry: {ingress: {host: {{_stack}}.test, port: 80}, release: { {{release}} } }
            """,
            Ct
        );
        return await shared
            .Process.CreateAdmin()
            .RunScriptAsync($"gantry deploy {_stack} -f {file} --yes {options}", Ct);
    }

    private async Task VisitAsync(CancellationToken leave)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        http.DefaultRequestHeaders.Host = $"{_stack}.test";
        while (!leave.IsCancellationRequested)
        {
            using var response = await http.GetAsync(shared.Process.Ingress, Ct);
            _statuses.Enqueue(response.StatusCode);
            await Task.Delay(Pause, TimeProvider.System, leave).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task WaitForAsync(string script) =>
        await shared.Process.WaitUntilAsync(
            async ct => (await shared.Process.CreateAdmin().RunScriptAsync(script, ct)).ExitCode == 0,
            2 * Eventually.WaitTimeout,
            script,
            Ct
        );
}
