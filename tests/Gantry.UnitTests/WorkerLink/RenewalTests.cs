using System.Net.NetworkInformation;
using Gantry.Testing;
using Gantry.UnitTests.Worker;
using Gantry.Wire;
using Gantry.Worker.Session.Https;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.UnitTests.WorkerLink;

/// <summary>Tests that a session survives certificate renewal.</summary>
public sealed class RenewalTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_certificate_renews_after_two_thirds_of_its_lifetime_and_the_session_continues()
    {
        var time = new ManualTime(TimeProvider.System.GetUtcNow());
        await using var rig = await LinkRig.StartAsync(time);
        await rig.Store.UpdateAsync(
            tx => tx.Put(tx.State.Settings with { ChosenNodeCertificateLife = TimeSpan.FromHours(1) }),
            Ct
        );
        var folder = rig.NewFolder();
        var node = await rig.JoinClusterAsync(folder: folder);
        using var managerClient = rig.CreateClient(node, folder);
        await managerClient.RegisterAsync(JoinTests.Hello(node), Ct);

        // On the manager's clock, the timer of another loop could be taken for that of the renewal.
        var workerTime = new ManualTime(time.GetUtcNow());
        using var renewal = new NodeCertificateRenewalLoop(
            managerClient,
            workerTime,
            NullLogger<NodeCertificateRenewalLoop>.Instance
        );
        await renewal.StartAsync(Ct);
        await WorkerNode.WaitUntilAsync(() => workerTime.Waiting > 0);

        time.Advance(TimeSpan.FromMinutes(39));
        workerTime.Advance(TimeSpan.FromMinutes(39));
        Assert.DoesNotContain(rig.Asked, path => path.EndsWith("/renew", StringComparison.Ordinal));
        time.Advance(TimeSpan.FromMinutes(2));
        workerTime.Advance(TimeSpan.FromMinutes(2));
        await WorkerNode.WaitUntilAsync(() =>
            managerClient.Credentials.Certificate.SerialNumber != node.Certificate.SerialNumber
        );

        await managerClient.SendHeartbeatAsync(node.Id, new Heartbeat(1, 1), Ct);
        Assert.Equal(1, rig.Asked.Count(path => path.EndsWith("/hello", StringComparison.Ordinal)));
        await renewal.StopAsync(Ct);
    }

    [Fact]
    public async Task Repeated_renewals_in_one_session_interrupt_no_streams_and_leave_few_connections()
    {
        await using var rig = await LinkRig.StartAsync();
        var folder = rig.NewFolder();
        var node = await rig.JoinClusterAsync(folder: folder);
        using var managerClient = rig.CreateClient(node, folder);
        await managerClient.RegisterAsync(JoinTests.Hello(node), Ct);
        await using var assignments = managerClient.ReceiveAsync(node.Id, Ct).GetAsyncEnumerator(Ct);
        Assert.True(await assignments.MoveNextAsync());
        var (manager, worker) = await OpenAsync();

        for (var renewed = 0; renewed < 60; renewed++)
        {
            await managerClient.RenewAsync(Ct);
            await managerClient.SendHeartbeatAsync(node.Id, new Heartbeat(1, 1), Ct);
        }

        await WorkerNode.WaitUntilAsync(() => Connections(rig) < 45, () => $"{Connections(rig)} connections are open.");
        await OpenAsync();
        await worker.WriteAsync("still"u8.ToArray(), Ct);
        var heard = new byte[5];
        await manager.ReadExactlyAsync(heard, Ct);
        Assert.Equal("still"u8.ToArray(), heard);

        async Task<(Stream Manager, Stream Worker)> OpenAsync()
        {
            var requested = rig.Sessions.OpenAsync(node.Id, Ct);
            Assert.True(await assignments.MoveNextAsync());
            var opened = await managerClient.OpenStreamAsync(node.Id, assignments.Current.StreamId!, Ct);
            return (await requested, opened);
        }
    }

    private static int Connections(LinkRig rig) =>
        IPGlobalProperties
            .GetIPGlobalProperties()
            .GetActiveTcpConnections()
            .Count(c => c.RemoteEndPoint.Port == rig.Manager.Port && c.State == TcpState.Established);
}
