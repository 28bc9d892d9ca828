using Gantry.Host.Processes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Leadership;
using Gantry.Model.Events;
using Gantry.Model.Settings;
using Gantry.Store;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Dispatch;

/// <summary>
/// Creates the next CA when a rotation was requested, and drops the old one when every node uses a certificate of the
/// new one. Changes the key files first, then the store: after a crash in between, the next run finds the keys in place
/// and completes the store.
/// </summary>
internal sealed partial class CaRotationLoop(
    StateStore store,
    ClusterCertificateAuthority authority,
    TimeProvider time,
    ILogger<CaRotationLoop> log
) : SnapshotLoop(store, time, log)
{
    protected override async Task<TimeSpan?> ReconcileAsync(Snapshot state, CancellationToken ct)
    {
        if (state.Settings.CaRotation is { } rotation)
            await AdvanceAsync(state, rotation, ct);
        return null;
    }

    private async Task AdvanceAsync(Snapshot state, CaRotation rotation, CancellationToken ct)
    {
        if (rotation.To is null)
        {
            var to = authority.Replace(rotation.From, Time.GetUtcNow());
            Failpoint.Hit("ca.after-keys");
            await Store.UpdateAsync(tx => Put(tx, rotation, known => known with { To = to }), ct);
            LogBegan(to);
        }
        else if (rotation.IsFinishing || state.Nodes.All(rotation.IsFollowedBy))
        {
            authority.ForgetBefore();
            Failpoint.Hit("ca.after-forget");
            await Store.UpdateAsync(tx => End(tx, rotation), ct);
            LogEnded(rotation.To);
        }
    }

    private void End(Transaction tx, CaRotation rotation)
    {
        if (tx.State.Settings.CaRotation?.From != rotation.From)
            return;
        var missing = string.Join(", ", rotation.GetPendingNodes(tx.State.Nodes).Select(n => n.Name));
        var who =
            missing.Length > 0
                ? $"{missing} still used the old CA and must join again with a new token (gantry node token create)"
                : "every node uses the new one";
        Put(tx, rotation, _ => null);
        tx.AddEvent(
            new ClusterEvent(
                Time.GetUtcNow(),
                EventType.CaRotated,
                $"The rotation of the cluster's CA is complete: {who}. Join tokens that were created before the rotation no longer work."
            )
            {
                Actor = rotation.Actor,
            }
        );
    }

    private static void Put(Transaction tx, CaRotation rotation, Func<CaRotation, CaRotation?> change)
    {
        if (tx.State.Settings is { CaRotation: { } known } settings && known.From == rotation.From)
            tx.Put(settings with { CaRotation = change(known) });
    }

    [LoggerMessage(
        LogLevel.Information,
        "The new CA {Fingerprint} signs certificates from now on. The old one is accepted until every node uses the new one"
    )]
    private partial void LogBegan(string fingerprint);

    [LoggerMessage(LogLevel.Information, "The old CA is no longer accepted. The only accepted CA is now {Fingerprint}")]
    private partial void LogEnded(string fingerprint);
}
