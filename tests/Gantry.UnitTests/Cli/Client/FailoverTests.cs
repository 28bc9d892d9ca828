using System.Net;
using System.Net.Sockets;
using System.Text;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.Testing;
using Gantry.Testing.Cli;

namespace Gantry.UnitTests.Cli.Client;

/// <summary>Tests how commands continue when a manager fails.</summary>
public sealed class FailoverTests : IAsyncDisposable
{
    private const string Run = "POST /v1/services/job/runs";
    private const string Remove = "DELETE /v1/users/bob";
    private const string List = "GET /v1/stacks";
    private const string EmptyList = """{"items":[],"revision":"1.1"}""";

    private readonly ScriptedServer _one = new();
    private readonly ScriptedServer _two = new();

    private CliContextFile Contexts => new(Path.Combine(_one.Folder, "config.yaml"));

    [Fact]
    public async Task A_change_is_repeated_with_the_same_key_after_a_leader_change_and_a_lost_connection()
    {
        _one.Problem(Remove, 503, FailoverProtocol.LeaderChanged, "Changed.").Raw(Remove, "");
        _two.Problem(Remove, 409, FailoverProtocol.AlreadyApplied, "Applied.");

        var result = await CreateCli(_one.Address, _two.Address).RunAsync("user", "rm", "bob");

        Assert.Equal((ExitCode.Ok, 2, 1), (result.ExitCode, _one.Requests.Count, _two.Requests.Count));
        Assert.Single(_one.Requests.Concat(_two.Requests).DistinctBy(r => r.Headers["Idempotency-Key"]));
    }

    [Fact]
    public async Task A_single_server_that_stops_during_a_change_fails_the_command_without_a_wait()
    {
        _one.On(Run, (_, _, ct) => Task.Run(() => File.Delete(_one.SocketPath), ct));

        var result = await new CliRun(_one).RunAsync("job", "run", "job");

        Assert.Equal(ExitCode.Unreachable, result.ExitCode);
        Assert.Contains("may or may not", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_a_leader_each_address_is_tried_once()
    {
        _one.Problem(Run, 503, FailoverProtocol.NoLeader, "No leader.");
        _two.Problem(Run, 503, FailoverProtocol.NoLeader, "No leader.");

        var result = await CreateCli(_one.Address, _two.Address).RunAsync("job", "run", "job");

        Assert.Equal((ExitCode.Unreachable, 1, 1), (result.ExitCode, _one.Requests.Count, _two.Requests.Count));
    }

    [Fact]
    public async Task An_address_that_never_responds_does_not_hold_up_the_next()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        _two.Json(List, EmptyList);

        var result = await CreateCli($"https://{silent.LocalEndpoint}", _two.Address).RunAsync("stack", "ls");

        Assert.Equal(ExitCode.Ok, result.ExitCode);
    }

    [Fact]
    public async Task Health_names_the_manager_that_has_answered()
    {
        var status = new ServerStatus("1.0.0", "c1", "two", "1.1", DateTimeOffset.UnixEpoch, "28.0", "etcd", []);
        _two.Json("GET /v1/system", status, ApiJsonContext.Default.ServerStatus);
        var cli = CreateCli($"unix://{_one.Folder}/dead.sock", _two.Address);

        Assert.Equal($"healthy: {_two.Address}\n", (await cli.RunAsync("health")).Out);
    }

    [Fact]
    public async Task A_context_keeps_its_own_addresses_and_follows_the_list_of_managers()
    {
        foreach (var managers in (string[])["https://a:4000,https://b:4000", "https://c:4000,unix:///x,https://b:4000"])
            _one.Raw(List, $"HTTP/1.1 200 OK\r\nGantry-Managers: {managers}\r\n\r\n{EmptyList}");
        var cli = CreateCli(_one.Address);

        await cli.RunAsync("stack", "ls");
        await cli.RunAsync("stack", "ls");

        var context = Assert.Single(Contexts.Load().Contexts);
        Assert.Equal([_one.Address], context.Addresses);
        Assert.Equal(["https://b:4000", "https://c:4000"], context.Managers);
    }

    [Fact]
    public async Task A_saved_manager_is_used_when_the_own_address_is_down()
    {
        _two.Json(List, EmptyList);
        var cli = CreateCli($"{_one.Address}.gone");
        Contexts.Update(saved => saved.With(saved.Contexts[0] with { Managers = [_two.Address] }));

        Assert.Equal(ExitCode.Ok, (await cli.RunAsync("stack", "ls")).ExitCode);
    }

    [Fact]
    public async Task Stale_responses_cause_one_warning()
    {
        _one.Raw("GET /v1/stacks/shop/services", $"HTTP/1.1 200 OK\r\nGantry-Stale: 7\r\n\r\n{EmptyList}");
        _one.Raw("GET /v1/stacks/shop/logs", "HTTP/1.1 200 OK\r\nGantry-Stale: 8\r\n\r\n");

        var result = await new CliRun(_one).RunAsync("logs", "shop");

        Assert.Equal(ExitCode.Ok, result.ExitCode);
        Assert.StartsWith("warning:", Assert.Single(result.Error.Trim().Split('\n')), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Followed_logs_continue_without_repeating_a_line()
    {
        const string logs = "GET /v1/tasks/web.1/logs?follow=true";
        static string Line(string text) =>
            $$"""{"task":"web.1","stream":"stdout","at":"2026-01-01T00:00:00Z","text":"{{text}}"}""" + "\n";
        _one.Raw($"{logs}&tail=1", $"HTTP/1.1 200 OK\r\nContent-Length: 9999\r\n\r\n{Line("a")}");
        _one.Raw($"{logs}&since=2026-01-01T00%3A00%3A00.0000000Z", $"HTTP/1.1 200 OK\r\n\r\n{Line("a")}{Line("b")}");

        var result = await CreateCli(_one.Address).RunAsync("logs", "-f", "--tail", "1", "web.1");

        Assert.Equal(new CliResult(ExitCode.Ok, "a\nb\n", ""), result);
    }

    [Fact]
    public async Task A_stream_that_was_quiet_for_an_hour_reconnects()
    {
        var time = new ManualTime();
        _one.On("GET /v1/events", async (_, stream, ct) =>
            {
                time.Advance(TimeSpan.FromHours(1));
                await stream.WriteAsync(
                    Encoding.ASCII.GetBytes(
                        "HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\nContent-Length: 9\r\n\r\n"
                    ),
                    ct
                );
            })
            .Events("GET /v1/events");

        var result = await new CliRun(_one) { Clock = new RealTimers(time) }.RunAsync("events", "-f");

        Assert.Equal((ExitCode.Ok, 2), (result.ExitCode, _one.Requests.Count));
    }

    public async ValueTask DisposeAsync()
    {
        await _one.DisposeAsync();
        await _two.DisposeAsync();
    }

    // With this clock, the timeout of a connection never ends.
    private CliRun CreateCli(params string[] addresses)
    {
        Contexts.Update(_ => new CliContextFileContent("c", [new CliContextFileEntry("c", addresses, "token", "ca")]));
        return new CliRun { Clock = new EagerTime(TimeSpan.FromSeconds(2)), ["GANTRY_CONFIG"] = Contexts.Path };
    }

    private sealed class RealTimers(TimeProvider clock) : TimeProvider
    {
        public override long TimestampFrequency => clock.TimestampFrequency;

        public override long GetTimestamp() => clock.GetTimestamp();
    }
}
