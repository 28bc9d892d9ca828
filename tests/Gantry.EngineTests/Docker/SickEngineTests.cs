using System.Net;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Wire;

namespace Gantry.EngineTests.Docker;

/// <summary>Tests engines that are missing, hang, send invalid responses, disconnect or are too old.</summary>
public sealed class SickEngineTests
{
    private static readonly EngineTimeouts Short = new(
        Ping: TimeSpan.FromMilliseconds(150),
        Call: TimeSpan.FromMilliseconds(300),
        PullSilence: TimeSpan.FromMilliseconds(450)
    );

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_call_to_an_unresponsive_engine_times_out()
    {
        await using var socket = new FakeEngineSocket(FakeEngineSocket.Pinging(_ => null));
        using var engine = new DockerEngine(socket.Address, TimeProvider.System, Short);

        var call = await FailsAsync(engine.Containers.StartAsync("web", Ct));
        var events = await FailsAsync(NextAsync(engine.WatchEventsAsync(EngineObjectFilter.None, since: null, Ct)));
        var pull = await FailsAsync(NextAsync(engine.Images.PullAsync("web", platform: null, login: null, Ct)));
        var stop = await FailsAsync(engine.Containers.StopAsync("web", TimeSpan.FromMilliseconds(200), Ct));

        Assert.All([call, events, pull, stop], e => Assert.Equal(EngineFailureReason.DeadlinePassed, e.Failure));
        Assert.Contains("did not respond within 1.2 s to a request to start container 'web'", call.Message);
        Assert.Contains("within 0.45 s to a request to pull image 'web'", pull.Message);
        Assert.Contains("within 0.5 s to a request to stop container 'web'", stop.Message);
    }

    [Fact]
    public async Task A_ping_times_out_sooner_than_other_calls()
    {
        await using var socket = new FakeEngineSocket(_ => null);
        using var engine = new DockerEngine(
            socket.Address,
            TimeProvider.System,
            Short with
            {
                Call = TimeSpan.FromMinutes(5),
            }
        );

        var ping = await FailsAsync(engine.PingAsync(Ct));
        var call = await FailsAsync(engine.GetInfoAsync(Ct));

        Assert.Equal(EngineFailureReason.DeadlinePassed, ping.Failure);
        Assert.Equal(EngineFailureReason.DeadlinePassed, call.Failure);
        Assert.All([ping, call], e =>
            Assert.Contains("did not respond within 0.15 s", e.Message, StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task A_cancelled_call_reports_cancellation_instead_of_a_timeout()
    {
        await using var socket = new FakeEngineSocket(FakeEngineSocket.Pinging(_ => null));
        using var engine = new DockerEngine(socket.Address, TimeProvider.System);
        using var giveUp = new CancellationTokenSource(TimeSpan.FromMilliseconds(100));

        var e = await Assert.ThrowsAnyAsync<OperationCanceledException>(() => engine.GetInfoAsync(giveUp.Token));

        Assert.Equal(giveUp.Token, e.CancellationToken);
    }

    [Fact]
    public async Task A_missing_socket_and_one_without_a_listener_are_unreachable()
    {
        using var missing = new DockerEngine(new EngineAddress("/nonexistent/docker.sock"), TimeProvider.System);
        string path;
        await using (var socket = new FakeEngineSocket(_ => null))
            path = socket.Address.SocketPath;
        await File.WriteAllTextAsync(path, "not a socket", Ct);
        using var deaf = new DockerEngine(new EngineAddress(path), TimeProvider.System);

        var absent = await FailsAsync(missing.PingAsync(Ct));
        var rejected = await FailsAsync(deaf.Containers.InspectAsync("web", Ct));
        File.Delete(path);

        Assert.Equal(EngineFailureReason.Unreachable, absent.Failure);
        Assert.Contains("Cannot connect to Docker at unix:///nonexistent/docker.sock", absent.Message);
        Assert.Contains("the socket does not exist", absent.Message);
        Assert.Equal(EngineFailureReason.Unreachable, rejected.Failure);
        Assert.Null(rejected.Status);
    }

    [Fact]
    public async Task An_engine_that_is_too_old_is_refused_with_a_suggested_fix()
    {
        await using var socket = new FakeEngineSocket(FakeEngineSocket.Pinging(_ => null, version: "1.40"));
        using var engine = new DockerEngine(socket.Address, TimeProvider.System);

        var e = await FailsAsync(engine.GetInfoAsync(Ct));

        Assert.Equal(EngineFailureReason.Unsupported, e.Failure);
        Assert.Contains(
            "it supports API version 1.40, but Gantry needs at least 1.41 (Docker Engine 20.10). Upgrade Docker",
            e.Message
        );
    }

    [Fact]
    public async Task An_engine_that_dropped_all_versions_that_we_know_is_refused_with_a_suggested_fix()
    {
        await using var socket = new FakeEngineSocket(
            FakeEngineSocket.Pinging(_ => null, version: "1.99", oldest: "1.49")
        );
        using var engine = new DockerEngine(socket.Address, TimeProvider.System);

        var e = await FailsAsync(engine.GetInfoAsync(Ct));

        Assert.Equal(EngineFailureReason.Unsupported, e.Failure);
        Assert.Contains(
            "it no longer supports API versions below 1.49, but this version of Gantry supports at most 1.48. Upgrade Gantry",
            e.Message
        );
    }

    [Theory]
    [InlineData("1.24", "1.41", "/v1.41/info")]
    [InlineData("1.24", "1.44", "/v1.44/info")]
    [InlineData("1.44", "1.52", "/v1.48/info")]
    [InlineData("1.48", "1.99", "/v1.48/info")]
    public async Task Calls_use_the_newest_API_version_that_both_sides_support(
        string oldest,
        string offered,
        string path
    )
    {
        var requested = "";
        await using var socket = new FakeEngineSocket(
            FakeEngineSocket.Pinging(
                line =>
                {
                    requested = line;
                    return FakeEngineSocket.Answer("200 OK", "{}");
                },
                offered,
                oldest
            )
        );
        using var engine = new DockerEngine(socket.Address, TimeProvider.System);

        await engine.GetInfoAsync(Ct);

        Assert.Equal($"GET {path} HTTP/1.1", requested);
    }

    [Fact]
    public async Task A_field_that_an_old_engine_would_ignore_is_refused_before_anything_is_sent()
    {
        await using var socket = new FakeEngineSocket(
            FakeEngineSocket.Pinging(_ => throw new InvalidOperationException("sent"))
        );
        using var engine = new DockerEngine(socket.Address, TimeProvider.System);
        var body = new CreateContainerRequest
        {
            Image = "web",
            HostConfig = new HostConfig
            {
                Annotations = new Dictionary<string, string> { ["a"] = "b" },
                Mounts =
                [
                    new Mount
                    {
                        Type = "volume",
                        Target = "/x",
                        VolumeOptions = new VolumeMountOptions { Subpath = "y" },
                    },
                ],
            },
        };

        var e = await FailsAsync(engine.Containers.CreateAsync("web", body, platform: null, Ct));

        Assert.Equal(EngineFailureReason.Unsupported, e.Failure);
        Assert.Contains(
            "does not support HostConfig.Annotations (API 1.43), VolumeOptions.Subpath (API 1.45)",
            e.Message
        );
    }

    [Fact]
    public async Task A_broken_connection_is_reported_as_unreachable_and_the_next_call_reconnects()
    {
        var pings = 0;
        await using var socket = new FakeEngineSocket(line =>
        {
            if (!line.Contains("/_ping", StringComparison.Ordinal))
                return "";
            pings++;
            return FakeEngineSocket.Answer("200 OK", "OK", "Api-Version: 1.41\r\n");
        });
        using var engine = new DockerEngine(socket.Address, TimeProvider.System);

        Assert.Equal(EngineFailureReason.Unreachable, (await FailsAsync(engine.GetInfoAsync(Ct))).Failure);
        Assert.Equal(EngineFailureReason.Unreachable, (await FailsAsync(engine.GetInfoAsync(Ct))).Failure);
        Assert.Equal(2, pings);
    }

    [Fact]
    public async Task An_event_stream_that_is_cut_in_the_middle_of_an_event_ends_in_unreachable()
    {
        const string Whole = """{"Type":"container","Action":"start","Actor":{"ID":"c1"},"timeNano":5}""";
        await using var socket = new FakeEngineSocket(
            FakeEngineSocket.Pinging(_ =>
                $"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n{Whole.Length + 10:x}\r\n{Whole}{Whole[..10]}\r\n0\r\n\r\n"
            )
        );
        using var engine = new DockerEngine(socket.Address, TimeProvider.System);
        var seen = new List<string>();

        var e = await FailsAsync(ReadAsync());

        Assert.Equal(["c1"], seen);
        Assert.Equal(EngineFailureReason.Unreachable, e.Failure);

        async Task ReadAsync()
        {
            await foreach (var engineEvent in engine.WatchEventsAsync(EngineObjectFilter.None, since: null, Ct))
                seen.Add(engineEvent.Actor.Id);
        }
    }

    [Theory]
    [InlineData("""{"error":"toomanyrequests: slow down"}""")]
    [InlineData("""{"errorDetail":{"message":"toomanyrequests: slow down"}}""")]
    public async Task An_error_during_a_pull_is_a_refusal_with_the_registry_message(string error)
    {
        var body = $$"""
            {"status":"Pulling from team/app","id":"v1"}
            {{error}}
            """;
        await using var socket = new FakeEngineSocket(
            FakeEngineSocket.Pinging(_ => FakeEngineSocket.Answer("200 OK", body))
        );
        using var engine = new DockerEngine(socket.Address, TimeProvider.System);

        var e = await FailsAsync(DrainAsync(engine.Images.PullAsync("team/app:v1", platform: null, login: null, Ct)));

        Assert.Equal(EngineFailureReason.Refused, e.Failure);
        Assert.Matches("'team/app:v1': toomanyrequests: slow down", e.Message);
    }

    [Theory]
    [InlineData("1.48", null)]
    [InlineData("1.52", "nftables")]
    public async Task The_firewall_backend_is_read_with_the_API_version_that_has_it(string api, string? backend)
    {
        await using var socket = new FakeEngineSocket(
            FakeEngineSocket.Pinging(
                line =>
                    FakeEngineSocket.Answer(
                        "200 OK",
                        line == "GET /v1.49/info HTTP/1.1" ? """{"FirewallBackend":{"Driver":"nftables"}}""" : "{}"
                    ),
                api
            )
        );
        using var engine = new DockerEngine(socket.Address, TimeProvider.System);

        Assert.Equal(backend, await engine.FindFirewallBackendAsync(new() { Version = "29", ApiVersion = api }, Ct));
    }

    [Fact]
    public async Task A_stalled_pull_times_out()
    {
        const string First = """{"status":"Downloading","id":"a","progressDetail":{"current":1,"total":9}}""";
        await using var socket = new FakeEngineSocket(
            FakeEngineSocket.Pinging(_ =>
                $"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n{First.Length:x}\r\n{First}\r\n"
            )
        );
        using var engine = new DockerEngine(socket.Address, TimeProvider.System, Short);
        var seen = new List<PullProgress>();

        var e = await FailsAsync(ReadAsync());

        Assert.Equal(new ProgressBytes(1, 9), Assert.Single(seen).Bytes);
        Assert.Equal(EngineFailureReason.DeadlinePassed, e.Failure);

        async Task ReadAsync()
        {
            await foreach (var progress in engine.Images.PullAsync("app", platform: null, login: null, Ct))
                seen.Add(progress);
        }
    }

    [Theory]
    [InlineData("500 Internal Server Error", "plain words", "plain words")]
    [InlineData("503 Service Unavailable", "", "it returned status ServiceUnavailable")]
    [InlineData("409 Conflict", """{"message":"name is taken"}""", "name is taken")]
    public async Task The_reason_is_extracted_from_every_error_format(string status, string body, string reason)
    {
        await using var socket = new FakeEngineSocket(
            FakeEngineSocket.Pinging(_ => FakeEngineSocket.Answer(status, body))
        );
        using var engine = new DockerEngine(socket.Address, TimeProvider.System);

        var e = await FailsAsync(engine.Containers.StartAsync("web", Ct));

        Assert.Equal(reason, e.Reason);
        Assert.Equal((HttpStatusCode)int.Parse(status[..3], null), e.Status);
    }

    [Fact]
    public async Task A_response_that_is_not_JSON_is_reported_as_such()
    {
        await using var socket = new FakeEngineSocket(
            FakeEngineSocket.Pinging(_ => FakeEngineSocket.Answer("200 OK", "<html>"))
        );
        using var engine = new DockerEngine(socket.Address, TimeProvider.System);

        var e = await FailsAsync(engine.GetInfoAsync(Ct));

        Assert.Equal(EngineFailureReason.Refused, e.Failure);
        Assert.Contains("invalid response", e.Message);
    }

    [Fact]
    public async Task A_name_cannot_alter_the_request_path()
    {
        var requested = "";
        await using var socket = new FakeEngineSocket(
            FakeEngineSocket.Pinging(line =>
            {
                requested = line;
                return FakeEngineSocket.Answer("404 Not Found", """{"message":"no such container"}""");
            })
        );
        using var engine = new DockerEngine(socket.Address, TimeProvider.System);

        await FailsAsync(engine.Containers.RemoveAsync("../volumes/db?force=1", force: false, volumes: false, Ct));

        Assert.Equal("DELETE /v1.41/containers/..%2Fvolumes%2Fdb%3Fforce%3D1 HTTP/1.1", requested);
    }

    private static async Task<EngineException> FailsAsync(Task call) =>
        await Assert.ThrowsAsync<EngineException>(() => call);

    private static async Task NextAsync<T>(IAsyncEnumerable<T> values)
    {
        await foreach (var _ in values)
            return;
    }

    private static async Task DrainAsync<T>(IAsyncEnumerable<T> values)
    {
        await foreach (var _ in values) { }
    }
}
