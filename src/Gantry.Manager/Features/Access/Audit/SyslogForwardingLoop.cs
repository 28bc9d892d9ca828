using System.Net.Sockets;
using System.Security.Authentication;
using Gantry.Manager.Leadership;
using Gantry.Model.Events;
using Gantry.Store;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Features.Access.Audit;

/// <summary>
/// Sends the audit log to a syslog server, in order. Its position is stored after each batch, so an outage, a restart or
/// a failover loses nothing, but may repeat a batch.
/// </summary>
internal sealed class SyslogForwardingLoop(
    StateStore store,
    AuditLog audit,
    TimeProvider time,
    ILogger<SyslogForwardingLoop> log
) : LeaderLoop(time, log)
{
    private const int BatchSize = 500;

    private static readonly TimeSpan MinInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan SendTimeout = TimeSpan.FromSeconds(30);

    protected override async Task WatchAsync(CancellationToken leadership)
    {
        // Most commits have no audit event. Skipping them in memory spares a write and a read of each.
        for (long checkedUntil = 0; ; await Task.Delay(MinInterval, Time, leadership))
        {
            await store.WaitUntilAsync(
                state => Find(state) is not null && state.Revision.Number > checkedUntil,
                leadership
            );
            var state = store.Current;
            if (Find(state) is not { } forwarding)
                continue;
            var after = state.Revision with { Number = Math.Max(checkedUntil, forwarding.SentUntil) };
            var events = await audit.ReadAsync(new EventQuery(after, BatchSize), leadership);
            if (events.Count == 0 && !forwarding.IsEnding)
                checkedUntil = state.Revision.Number;
            else
                await ForwardAsync(forwarding, events, leadership);
        }
    }

    private static AuditForwarding? Find(Snapshot state) => state.FindByName<AuditForwarding>(AuditForwarding.Name);

    private async Task ForwardAsync(AuditForwarding forwarding, List<StoredEvent> events, CancellationToken ct)
    {
        var problem = await TrySendAsync(forwarding, events, ct);
        await store.UpdateAsync(
            tx =>
            {
                if (Find(tx.State) != forwarding)
                    return;
                if (forwarding.IsEnding && (problem is not null || events.Count < BatchSize))
                {
                    tx.Remove(forwarding);
                    return;
                }

                tx.Put(
                    forwarding with
                    {
                        Problem = problem,
                        SentUntil = problem is null ? events[^1].Revision.Number : forwarding.SentUntil,
                    }
                );
                if (problem is not null && forwarding.Problem is null)
                    tx.AddEvent(
                        new ClusterEvent(
                            Time.GetUtcNow(),
                            AuditEventType.ForwardingFailed,
                            $"Could not forward the audit log to {forwarding.Address}, retrying. {problem}"
                        )
                    );
            },
            ct
        );
        if (problem is not null)
            await Task.Delay(RetryDelay, Time, ct);
    }

    private async Task<string?> TrySendAsync(AuditForwarding forwarding, List<StoredEvent> events, CancellationToken ct)
    {
        using var timeoutCts = new CancellationTokenSource(SendTimeout, Time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(ct, timeoutCts.Token);
        try
        {
            await SyslogClient.SendAsync(forwarding, events, linkedCts.Token);
            return null;
        }
        catch (Exception ex) when (ex is SocketException or IOException or AuthenticationException)
        {
            return ex.Message;
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            return $"It did not respond within {SendTimeout.TotalSeconds:0} s.";
        }
    }
}
