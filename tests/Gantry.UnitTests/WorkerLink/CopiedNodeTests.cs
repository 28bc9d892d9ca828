using Gantry.Model.Events;
using Gantry.Testing;
using Gantry.Wire;
using Gantry.Worker.Session.Https;

namespace Gantry.UnitTests.WorkerLink;

/// <summary>
/// Two machines with one key, since a data folder was copied; and one machine that only looks like two.
/// </summary>
public sealed class CopiedNodeTests
{
    private const string Here = "192.0.2.7";
    private const string There = "192.0.2.8";

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_stream_ends_with_its_worker_session_even_if_the_peer_never_closes_it()
    {
        await using var rig = await LinkRig.StartAsync();
        var node = await rig.JoinClusterAsync();
        await using var before = rig.Sessions.ReceiveAsync(node.Id, Ct).GetAsyncEnumerator(Ct);
        await before.MoveNextAsync();
        var opening = rig.Sessions.OpenAsync(node.Id, Ct);
        await before.MoveNextAsync();
        await using var worker = await rig.Sessions.OpenStreamAsync(node.Id, before.Current.StreamId!, Ct);
        await using var stream = await opening;
        var reading = stream.ReadAsync(new byte[1], Ct).AsTask();

        await using var after = rig.Sessions.ReceiveAsync(node.Id, Ct).GetAsyncEnumerator(Ct);
        await after.MoveNextAsync();

        Assert.Equal(0, await reading.WaitAsync(TimeSpan.FromSeconds(30), Ct));
    }

    [Fact]
    public async Task A_clone_is_refused_while_the_original_is_connected_and_both_are_reported_once()
    {
        await using var rig = await LinkRig.StartAsync();
        var node = await rig.JoinClusterAsync();
        using var first = rig.CreateClient(node);
        var listening = await BeginAsync(first, node, answers: true, Ct);
        using var copy = rig.CreateClient(node);

        for (var dialled = 0; dialled < 3; dialled++)
        {
            var rejected = await Assert.ThrowsAsync<WorkerConnectionException>(() =>
                copy.RegisterAsync(Hello(node, "two", There), Ct)
            );
            Assert.True(rejected.IsRefused, rejected.Message);
            Assert.Contains("Run 'gantry worker uninstall' on the copy", rejected.Message, StringComparison.Ordinal);
        }

        Assert.False(listening.IsCompleted);
        Assert.Equal(Here, rig.Store.Current.Find(node.Id)?.Address);
        var reported = Assert.Single(await rig.EventsAsync(EventType.NodeRefused));
        Assert.Contains($"{Here} is connected, so {There} was rejected", reported, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_restarted_worker_is_accepted_immediately()
    {
        await using var rig = await LinkRig.StartAsync(new ManualTime(TimeProvider.System.GetUtcNow()));
        var node = await rig.JoinClusterAsync();
        using var process = CancellationTokenSource.CreateLinkedTokenSource(Ct);
        using var before = rig.CreateClient(node);
        var listening = await BeginAsync(before, node, answers: true, process.Token);

        await process.CancelAsync();
        await rig.CreateClient(node).RegisterAsync(Hello(node, "two", Here), Ct);

        await listening;
        Assert.Empty(await rig.EventsAsync(EventType.NodeRefused));
    }

    [Fact]
    public async Task A_disconnected_worker_reconnects_and_is_accepted_immediately()
    {
        await using var rig = await LinkRig.StartAsync(new ManualTime(TimeProvider.System.GetUtcNow()));
        var node = await rig.JoinClusterAsync();
        using var cut = rig.CreateClient(node);
        await BeginAsync(cut, node, answers: false, Ct);

        using var again = rig.CreateClient(node);
        await again.RegisterAsync(Hello(node, "one", Here), Ct);
        await BeginAsync(again, node, answers: true, Ct);
    }

    [Fact]
    public async Task After_a_power_loss_a_machine_is_accepted_once_its_old_connection_is_found_dead()
    {
        var time = new ManualTime(TimeProvider.System.GetUtcNow());
        await using var rig = await LinkRig.StartAsync(time);
        var node = await rig.JoinClusterAsync();
        using var dead = rig.CreateClient(node);
        await BeginAsync(dead, node, answers: false, Ct);

        var hello = rig.CreateClient(node).RegisterAsync(Hello(node, "two", Here), Ct);
        while (!hello.IsCompleted)
        {
            time.Advance(TimeSpan.FromSeconds(1));
            await Task.Yield();
        }

        await hello;
    }

    private static WorkerHello Hello(NodeCredentials node, string process, string address) =>
        JoinTests.Hello(node) with
        {
            Process = process,
            Address = address,
        };

    /// <returns>A task that runs as long as the session of the first process.</returns>
    private static async Task<Task> BeginAsync(
        HttpsManagerClient managerClient,
        NodeCredentials node,
        bool answers,
        CancellationToken ct
    )
    {
        await managerClient.RegisterAsync(Hello(node, "one", Here), ct);
        var began = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var listening = ListenAsync(managerClient, node, answers, began, ct);
        await began.Task.WaitAsync(TimeSpan.FromSeconds(30), ct);
        return listening;
    }

    private static async Task ListenAsync(
        HttpsManagerClient managerClient,
        NodeCredentials node,
        bool answers,
        TaskCompletionSource began,
        CancellationToken ct
    )
    {
        try
        {
            await foreach (var message in managerClient.ReceiveAsync(node.Id, ct))
            {
                began.TrySetResult();
                if (answers && message.StreamId is { } streamId)
                    await (await managerClient.OpenStreamAsync(node.Id, streamId, ct)).DisposeAsync();
            }
        }
        catch (Exception ex) when (ex is WorkerConnectionException or OperationCanceledException)
        {
            // The session is over.
        }
    }
}
