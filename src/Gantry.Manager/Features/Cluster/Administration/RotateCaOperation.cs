using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Settings;
using Gantry.Store;

namespace Gantry.Manager.Features.Cluster.Administration;

/// <summary>
/// Requests a new CA, or the end of the current rotation. Dispatch reads the request here and carries it out.
/// </summary>
internal sealed class RotateCaOperation(StateStore store, ClusterCertificateAuthority authority, TimeProvider time)
{
    /// <summary>Idempotent: while a rotation is in progress, no second one starts.</summary>
    public ValueTask<ClusterSettings> RunAsync(
        CaRotateRequest request,
        ClusterEtagPrecondition condition,
        RequestContext call,
        CancellationToken ct
    ) => store.UpdateAsync(tx => Apply(tx, request, condition, call.Actor), call.IsDryRun, ct);

    private ClusterSettings Apply(
        Transaction tx,
        CaRotateRequest request,
        ClusterEtagPrecondition condition,
        Actor actor
    )
    {
        if (condition.Check(tx.State) is { } conflict)
            throw ApiProblemFactory.CreatePreconditionFailed(conflict);
        return request.Finish ? Finish(tx, actor) : Begin(tx, actor);
    }

    private ClusterSettings Begin(Transaction tx, Actor actor)
    {
        var settings = tx.State.Settings;
        if (settings.CaRotation is not null)
            return settings;
        var now = time.GetUtcNow();
        var next = settings with { CaRotation = new CaRotation(authority.Fingerprint, now, actor.Name) };
        tx.Put(next);
        tx.AddEvent(
            actor.CreateEvent(
                now,
                EventType.CaRotating,
                $"{actor} started a rotation of the cluster's CA: both CAs are accepted until every node uses the new one."
            )
        );
        return next;
    }

    private ClusterSettings Finish(Transaction tx, Actor actor)
    {
        var settings = tx.State.Settings;
        if (settings.CaRotation is not { } rotation)
            throw ApiProblemFactory.CreateRefused("No CA rotation is in progress. Start one with 'gantry ca rotate'.");
        if (rotation.IsFinishing)
            return settings;
        var next = settings with { CaRotation = rotation with { IsFinishing = true } };
        tx.Put(next);
        var missing = string.Join(", ", rotation.GetPendingNodes(tx.State.Nodes).Select(n => n.Name));
        var left =
            missing.Length > 0
                ? $"without {missing}, which must join again with a new token"
                : "with every node on the new CA";
        tx.AddEvent(
            actor.CreateEvent(
                time.GetUtcNow(),
                EventType.CaRotating,
                $"{actor} finished the rotation of the cluster's CA {left}."
            )
        );
        return next;
    }
}
