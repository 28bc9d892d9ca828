using Gantry.Model.Events;
using Gantry.Wire;
using Gantry.Worker.Session.Https;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.UnitTests.WorkerLink;

/// <summary>
/// Tests CA rotation with active nodes: which certificates are accepted, and when the old CA is dropped.
/// </summary>
public sealed class CaRotationTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Clients_that_trust_only_the_old_or_only_the_new_CA_can_verify_the_manager()
    {
        await using var rig = await LinkRig.StartAsync();
        var before = rig.Authority.CertificatePem;
        var node = await rig.JoinClusterAsync();
        var old = rig.Connect(node.Certificate, before);
        await using (await old.ListenAsync("/v1/link/authority", Ct))
        {
            await rig.RotateAsync();
        }

        var next = rig.Authority.Keys.Issuing.ExportCertificatePem();
        foreach (var trusted in new[] { before, next, $"{before}\n{next}", $"{next}\n{before}" })
        {
            await using var shown = await rig.Connect(node.Certificate, trusted).ListenAsync("/v1/link/authority", Ct);
            Assert.Equal(rig.Authority.CertificatePem, await new StreamReader(shown).ReadToEndAsync(Ct));
        }
    }

    [Fact]
    public async Task A_node_gets_a_certificate_from_the_new_CA_without_ending_its_session()
    {
        await using var rig = await LinkRig.StartAsync();
        var folder = rig.NewFolder();
        var node = await rig.JoinClusterAsync(folder: folder);
        using var managerClient = rig.CreateClient(node, folder);
        using var renewal = new NodeCertificateRenewalLoop(
            managerClient,
            TimeProvider.System,
            NullLogger<NodeCertificateRenewalLoop>.Instance
        );
        await renewal.StartAsync(Ct);
        await managerClient.RegisterAsync(JoinTests.Hello(node), Ct);
        await using var assignments = managerClient.ReceiveAsync(node.Id, Ct).GetAsyncEnumerator(Ct);
        Assert.True(await assignments.MoveNextAsync());

        await rig.RotateAsync();
        var next = rig.Authority.Fingerprint;
        await BeatUntilAsync(managerClient, node, () =>
            managerClient.Credentials.IsOfNewest
            && managerClient.Credentials.Fingerprints.StartsWith(next, StringComparison.Ordinal)
        );
        await BeatUntilAsync(managerClient, node, () => rig.Store.Current.Settings.CaRotation is null);

        Assert.Equal(next, rig.Store.Current.Find(node.Id)!.Authority);
        Assert.Equal(next, rig.Authority.Fingerprints);
        Assert.Equal(1, rig.Asked.Count(path => path.EndsWith("/hello", StringComparison.Ordinal)));
        Assert.Contains(
            "every node uses the new one",
            Assert.Single(await rig.EventsAsync(EventType.CaRotated)),
            StringComparison.Ordinal
        );
        await renewal.StopAsync(Ct);
        var retained = folder.Read()!;
        Assert.True(retained.IsOfNewest);
        Assert.True(folder.HasKnown(node.Fingerprints));
    }

    [Fact]
    public async Task Rotation_waits_for_an_offline_node_and_includes_it_when_it_returns()
    {
        await using var rig = await LinkRig.StartAsync();
        var (folder, away) = (rig.NewFolder(), rig.NewFolder());
        var (here, gone) = (await rig.JoinClusterAsync("here", folder), await rig.JoinClusterAsync("gone", away));
        using var managerClient = rig.CreateClient(here, folder);
        await managerClient.RegisterAsync(JoinTests.Hello(here), Ct);
        await rig.RotateAsync();

        await managerClient.RenewAsync(Ct);
        await managerClient.SendHeartbeatAsync(here.Id, new Heartbeat(1, 1), Ct);
        Assert.Equal(rig.Authority.Fingerprint, rig.Store.Current.Find(here.Id)!.Authority);
        Assert.NotNull(rig.Store.Current.Settings.CaRotation);

        using var back = rig.CreateClient(gone, away);
        await back.RegisterAsync(JoinTests.Hello(gone), Ct);
        Assert.False(back.Credentials.IsOfNewest);
        await back.SendHeartbeatAsync(gone.Id, new Heartbeat(1, 1), Ct);
        await back.WaitForCaChangeAsync().WaitAsync(TimeSpan.FromSeconds(30), Ct);
        await back.RenewAsync(Ct);
        await back.SendHeartbeatAsync(gone.Id, new Heartbeat(1, 1), Ct);
        await rig.WaitUntilAsync(state => state.Settings.CaRotation is null);
    }

    [Fact]
    public async Task An_old_CA_certificate_works_until_rotation_ends_and_is_then_refused_even_on_open_connections()
    {
        await using var rig = await LinkRig.StartAsync();
        var node = await rig.JoinClusterAsync();
        await rig.RotateAsync();
        var open = rig.Connect(node.Certificate);
        await open.PostAsync($"/v1/link/{node.Id}/hello", JoinTests.Hello(node), Ct);

        await rig.RotateAsync(finish: true);

        var rejected = await Assert.ThrowsAsync<WorkerConnectionException>(() =>
            open.PostAsync($"/v1/link/{node.Id}/hello", JoinTests.Hello(node), Ct)
        );
        Assert.True(rejected.IsRefused);
        Assert.Contains("issued by a CA that has been replaced", rejected.Message, StringComparison.Ordinal);
        Assert.Contains(
            "or the CA was rotated since",
            (await rig.ShutOutAsync(node.Id, node.Certificate)).Message,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "web still used the old CA",
            Assert.Single(await rig.EventsAsync(EventType.CaRotated)),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_machine_that_trusts_only_the_old_CA_gets_instructions_after_rotation_ends()
    {
        await using var rig = await LinkRig.StartAsync();
        var node = await rig.JoinClusterAsync();
        await rig.RotateAsync();
        await rig.RotateAsync(finish: true);

        var failed = await Assert.ThrowsAsync<WorkerConnectionException>(() =>
            rig.CreateClient(node).RegisterAsync(JoinTests.Hello(node), Ct)
        );

        Assert.True(failed.IsRefused, failed.Message);
        Assert.Contains("Join again with a new token", failed.Message, StringComparison.Ordinal);

        await rig.RotateAsync();
        await rig.RotateAsync(finish: true);
        failed = await Assert.ThrowsAsync<WorkerConnectionException>(() =>
            rig.CreateClient(node).RegisterAsync(JoinTests.Hello(node), Ct)
        );
        Assert.Contains("from an unknown CA", failed.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_that_missed_the_rotation_rejoins_with_a_new_token_and_keeps_its_identity()
    {
        await using var rig = await LinkRig.StartAsync();
        var folder = rig.NewFolder();
        var before = await rig.JoinClusterAsync(folder: folder);
        await rig.RotateAsync();
        await rig.RotateAsync(finish: true);
        var token = await rig.CreateTokenAsync();

        Assert.False(folder.HasKnown(token.Authority));
        Assert.Equal(
            before.ClusterId,
            await new ClusterJoinClient(folder, LinkRig.Dialer).FetchClusterIdAsync(rig.Manager, token, Ct)
        );
        var after = await new ClusterJoinClient(folder, LinkRig.Dialer).JoinAsync(
            rig.Manager,
            token,
            "web",
            "192.0.2.7",
            Ct
        );

        Assert.Equal(before.Id, after.Id);
        await rig.CreateClient(after).RegisterAsync(JoinTests.Hello(after), Ct);
    }

    [Fact]
    public async Task Old_tokens_work_until_rotation_ends_and_new_tokens_name_the_new_CA()
    {
        await using var rig = await LinkRig.StartAsync();
        var (one, other) = (await rig.CreateTokenAsync(), await rig.CreateTokenAsync());
        await rig.JoinClusterAsync("holds-it-open");
        await rig.RotateAsync();
        var meanwhile = await rig.CreateTokenAsync();

        var joined = await new ClusterJoinClient(rig.NewFolder(), LinkRig.Dialer).JoinAsync(
            rig.Manager,
            one,
            "one",
            "192.0.2.1",
            Ct
        );
        await new ClusterJoinClient(rig.NewFolder(), LinkRig.Dialer).JoinAsync(
            rig.Manager,
            meanwhile,
            "two",
            "192.0.2.2",
            Ct
        );

        Assert.Equal((rig.Authority.Fingerprint, true), (meanwhile.Authority, joined.IsOfNewest));
        await rig.RotateAsync(finish: true);
        Assert.Contains(
            "its CA was rotated after the token was created",
            (await rig.AssertRejectedAsync(other)).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_late_request_with_the_old_certificate_does_not_revert_the_rotation_of_a_node()
    {
        await using var rig = await LinkRig.StartAsync();
        var folder = rig.NewFolder();
        var node = await rig.JoinClusterAsync(folder: folder);
        await rig.JoinClusterAsync("holds-it-open");
        await rig.RotateAsync();
        using var managerClient = rig.CreateClient(node, folder);
        await managerClient.RenewAsync(Ct);
        await managerClient.RegisterAsync(JoinTests.Hello(node), Ct);

        await rig.Connect(node.Certificate).PostAsync($"/v1/link/{node.Id}/hello", JoinTests.Hello(node), Ct);

        Assert.Equal(rig.Authority.Fingerprint, rig.Store.Current.Find(node.Id)!.Authority);
    }

    [Fact]
    public async Task Open_assignment_and_exec_streams_survive_certificate_renewal()
    {
        await using var rig = await LinkRig.StartAsync();
        var folder = rig.NewFolder();
        var node = await rig.JoinClusterAsync(folder: folder);
        using var managerClient = rig.CreateClient(node, folder);
        await managerClient.RegisterAsync(JoinTests.Hello(node), Ct);
        await using var assignments = managerClient.ReceiveAsync(node.Id, Ct).GetAsyncEnumerator(Ct);
        Assert.True(await assignments.MoveNextAsync());

        await managerClient.RenewAsync(Ct);
        var requested = rig.Sessions.OpenAsync(node.Id, Ct);
        Assert.True(await assignments.MoveNextAsync());
        await using var worker = await managerClient.OpenStreamAsync(node.Id, assignments.Current.StreamId!, Ct);
        await using var manager = await requested;
        await managerClient.RenewAsync(Ct);

        await worker.WriteAsync("still"u8.ToArray(), Ct);
        await worker.FlushAsync(Ct);
        var heard = new byte[5];
        await manager.ReadExactlyAsync(heard, Ct);
        Assert.Equal("still"u8.ToArray(), heard);
    }

    [Fact]
    public async Task Removing_the_last_pending_node_ends_the_rotation()
    {
        await using var rig = await LinkRig.StartAsync();
        var node = await rig.JoinClusterAsync();
        await rig.RotateAsync();

        await rig.Store.UpdateAsync(tx => tx.Remove(node.Id), Ct);

        await rig.WaitUntilAsync(state => state.Settings.CaRotation is null);
    }

    [Fact]
    public async Task A_new_rotation_starts_only_after_the_current_one_has_finished()
    {
        await using var rig = await LinkRig.StartAsync();
        await rig.JoinClusterAsync();
        await rig.RotateAsync();
        var first = rig.Authority.Fingerprint;
        await rig.RotateAsync();
        Assert.Equal(first, rig.Authority.Fingerprint);

        await rig.RotateAsync(finish: true);
        await rig.RotateAsync();

        Assert.NotEqual(first, rig.Authority.Fingerprint);
        Assert.Equal($"{rig.Authority.Fingerprint},{first}", rig.Authority.Fingerprints);
    }

    [Fact]
    public async Task A_node_certificate_has_the_configured_lifetime_and_is_renewed_after_two_thirds_of_it()
    {
        await using var rig = await LinkRig.StartAsync();
        await rig.Store.UpdateAsync(
            tx => tx.Put(tx.State.Settings with { ChosenNodeCertificateLife = TimeSpan.FromHours(1) }),
            Ct
        );

        var node = await rig.JoinClusterAsync();

        var now = TimeProvider.System.GetUtcNow();
        Assert.Equal(
            now + TimeSpan.FromMinutes(60),
            new DateTimeOffset(node.Certificate.NotAfter),
            TimeSpan.FromMinutes(1)
        );
        Assert.Equal(now + TimeSpan.FromMinutes(40), node.RenewAt, TimeSpan.FromMinutes(1));
    }

    private static async Task BeatUntilAsync(HttpsManagerClient managerClient, NodeCredentials node, Func<bool> holds)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        using var timeoutCts = CancellationTokenSource.CreateLinkedTokenSource(Ct);
        timeoutCts.CancelAfter(TimeSpan.FromSeconds(30));
        while (!holds())
        {
            await managerClient.SendHeartbeatAsync(node.Id, new Heartbeat(1, 1), Ct);
            await timer.WaitForNextTickAsync(timeoutCts.Token);
        }
    }
}
