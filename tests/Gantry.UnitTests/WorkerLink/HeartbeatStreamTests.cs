using System.IO.Pipelines;
using System.Text;
using Gantry.Host.Streams;
using Gantry.Model.Settings;
using Gantry.Testing;
using Gantry.Wire;
using Gantry.Worker.Session.Https;

namespace Gantry.UnitTests.WorkerLink;

/// <summary>Tests that per-request checks also apply to each heartbeat on a long-lived stream.</summary>
public sealed class HeartbeatStreamTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_removed_node_learns_of_its_removal_at_its_next_heartbeat()
    {
        await using var rig = await LinkRig.StartAsync();
        var node = await rig.JoinClusterAsync();
        using var heartbeats = await OpenAsync(rig, node, TimeProvider.System);
        await heartbeats.SendHeartbeatAsync(new Heartbeat(1, 1), Ct);

        await rig.Store.UpdateAsync(tx => tx.Remove(node.Id), Ct);

        var rejected = await Assert.ThrowsAsync<WorkerConnectionException>(() =>
            heartbeats.SendHeartbeatAsync(new Heartbeat(1, 1), Ct)
        );
        Assert.True(rejected.IsRefused);
        Assert.Contains("was removed from the cluster", rejected.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Heartbeats_from_a_node_with_the_old_CA_are_refused_after_rotation_ends()
    {
        await using var rig = await LinkRig.StartAsync();
        var node = await rig.JoinClusterAsync();
        using var heartbeats = await OpenAsync(rig, node, TimeProvider.System);
        await rig.RotateAsync();
        await heartbeats.SendHeartbeatAsync(new Heartbeat(1, 1), Ct);

        await rig.RotateAsync(finish: true);

        var rejected = await Assert.ThrowsAsync<WorkerConnectionException>(() =>
            heartbeats.SendHeartbeatAsync(new Heartbeat(1, 1), Ct)
        );
        Assert.True(rejected.IsRefused);
        Assert.Contains("issued by a CA that has been replaced", rejected.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_heartbeat_flood_closes_the_connection()
    {
        var time = new ManualTime(TimeProvider.System.GetUtcNow());
        await using var rig = await LinkRig.StartAsync(time);
        var node = await rig.JoinClusterAsync();
        using var heartbeats = await OpenAsync(rig, node, time);

        var rejected = await Assert.ThrowsAsync<WorkerConnectionException>(async () =>
        {
            for (var i = 0; i < 1_000; i++)
                await heartbeats.SendHeartbeatAsync(new Heartbeat(1, 1), Ct);
        });

        Assert.True(rejected.IsRefused);
        Assert.Contains("wait a second", rejected.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Trusted_CAs_are_sent_initially_and_on_change()
    {
        await using var rig = await LinkRig.StartAsync();
        var node = await rig.JoinClusterAsync();
        await HelloAsync(rig, node);
        await using var line = await rig.Connect(node.Certificate).OpenAsync($"/v1/link/{node.Id}/pulse", Ct);
        using var answers = new StreamReader(line, leaveOpen: true);

        var first = await ExchangeAsync(line, answers, """{"term":1,"version":1}""");
        var second = await ExchangeAsync(line, answers, """{"term":1,"version":1}""");
        await rig.RotateAsync();
        var third = await ExchangeAsync(line, answers, """{"term":1,"version":1}""");

        Assert.Contains(node.Fingerprints, first, StringComparison.Ordinal);
        Assert.Equal("{}", second);
        Assert.Contains($"{rig.Authority.Fingerprint},{node.Fingerprints}", third, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_heartbeat_interval_is_resent_when_it_changes()
    {
        await using var rig = await LinkRig.StartAsync();
        var node = await rig.JoinClusterAsync();
        using var managerClient = rig.CreateClient(node);
        await managerClient.RegisterAsync(JoinTests.Hello(node), Ct);

        var first = await managerClient.SendHeartbeatAsync(node.Id, new Heartbeat(1, 1), Ct);
        var second = await managerClient.SendHeartbeatAsync(node.Id, new Heartbeat(1, 1), Ct);
        await rig.Store.UpdateAsync(
            tx =>
                tx.Put(
                    tx.State.Settings with
                    {
                        ChosenLiveness = HeartbeatSettings.Default with { HeartbeatEvery = TimeSpan.FromSeconds(1.5) },
                    }
                ),
            Ct
        );
        var third = await managerClient.SendHeartbeatAsync(node.Id, new Heartbeat(1, 1), Ct);

        Assert.Equal(
            [1, 1, 1.5],
            new[] { first, second, third }.Select(response => response.HeartbeatEvery?.TotalSeconds ?? 0)
        );
    }

    [Fact]
    public void A_heartbeat_is_never_longer_than_64_bytes() =>
        Assert.InRange(JsonWithoutDefaults.WriteBytes(new Heartbeat(long.MaxValue, long.MaxValue)).Length, 1, 64);

    [Fact]
    public async Task An_invalid_heartbeat_closes_the_connection_with_an_error_message()
    {
        await using var rig = await LinkRig.StartAsync();
        var node = await rig.JoinClusterAsync();
        await HelloAsync(rig, node);
        await using var line = await rig.Connect(node.Certificate).OpenAsync($"/v1/link/{node.Id}/pulse", Ct);
        using var answers = new StreamReader(line, leaveOpen: true);

        Assert.Contains("Invalid heartbeat", await ExchangeAsync(line, answers, "nonsense"), StringComparison.Ordinal);
        Assert.Null(await answers.ReadLineAsync(Ct));
    }

    [Fact]
    public async Task Heartbeats_continue_and_tolerate_late_replies_while_other_manager_traffic_arrives()
    {
        var time = new ManualTime();
        using var connection = new ManagerConnection(new Uri("https://manager"), new SocketsHttpHandler(), time);
        var (near, far) = Line();
        using var heartbeats = new HeartbeatStream(connection, near, time);
        using var manager = new StreamReader(far);
        var beat = heartbeats.SendHeartbeatAsync(new Heartbeat(1, 1), Ct);

        for (var second = 0; second < 10; second++)
        {
            Assert.NotNull(await manager.ReadLineAsync(Ct));
            connection.Contact.RecordContact();
            await AdvanceAsync(time);
        }

        Assert.False(beat.IsCompleted);
        await far.WriteAsync(Encoding.ASCII.GetBytes(string.Concat(Enumerable.Repeat("{}\n", 11))), Ct);
        await beat;
    }

    [Fact]
    public async Task The_stream_times_out_after_five_seconds_without_manager_contact()
    {
        var time = new ManualTime();
        using var connection = new ManagerConnection(new Uri("https://manager"), new SocketsHttpHandler(), time);
        var (near, far) = Line();
        await using var manager = far;
        using var heartbeats = new HeartbeatStream(connection, near, time);
        var beat = heartbeats.SendHeartbeatAsync(new Heartbeat(1, 1), Ct);

        for (var second = 0; second < 5; second++)
        {
            Assert.False(beat.IsCompleted);
            await AdvanceAsync(time);
        }

        Assert.Contains(
            "did not respond within 5 s",
            (await Assert.ThrowsAsync<WorkerConnectionException>(() => beat)).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task With_a_long_heartbeat_interval_a_response_may_be_late_by_one_interval()
    {
        var time = new ManualTime();
        using var connection = new ManagerConnection(new Uri("https://manager"), new SocketsHttpHandler(), time);
        var (near, far) = Line();
        await using var manager = far;
        using var heartbeats = new HeartbeatStream(connection, near, time);
        var interval = TimeSpan.FromSeconds(10);
        await far.WriteAsync(JsonWithoutDefaults.WriteBytes(new HeartbeatResponse { HeartbeatEvery = interval }), Ct);
        await far.WriteAsync("\n"u8.ToArray(), Ct);
        await heartbeats.SendHeartbeatAsync(new Heartbeat(1, 1), Ct);
        time.Advance(interval);
        var beat = heartbeats.SendHeartbeatAsync(new Heartbeat(1, 1), Ct);

        for (var second = 0; second < 10; second++)
        {
            while (time.Waiting == 0 && !beat.IsCompleted)
                await Task.Yield();
            Assert.False(beat.IsCompleted);
            await AdvanceAsync(time);
        }

        await Assert.ThrowsAsync<WorkerConnectionException>(() => beat);
    }

    // Advances the clock once the heartbeat is waiting for its response.
    private static async Task AdvanceAsync(ManualTime time)
    {
        while (time.Waiting == 0)
            await Task.Yield();
        time.Advance(TimeSpan.FromSeconds(1));
    }

    private static (Stream Near, Stream Far) Line()
    {
        var (up, down) = (new Pipe(), new Pipe());
        return (
            new DuplexStream(down.Reader.AsStream(), up.Writer.AsStream()),
            new DuplexStream(up.Reader.AsStream(), down.Writer.AsStream())
        );
    }

    private static Task HelloAsync(LinkRig rig, NodeCredentials node) =>
        rig.Connect(node.Certificate).PostAsync($"/v1/link/{node.Id}/hello", JoinTests.Hello(node), Ct);

    private static async Task<HeartbeatStream> OpenAsync(LinkRig rig, NodeCredentials node, TimeProvider time)
    {
        await HelloAsync(rig, node);
        return await HeartbeatStream.OpenAsync(rig.Connect(node.Certificate), node.Id, time, Ct);
    }

    private static async Task<string?> ExchangeAsync(Stream line, StreamReader answers, string requested)
    {
        await line.WriteAsync(Encoding.UTF8.GetBytes($"{requested}\n"), Ct);
        return await answers.ReadLineAsync(Ct);
    }
}
