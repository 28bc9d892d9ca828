using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Manager.Leadership;
using Gantry.Model.Events;
using Gantry.Model.NodeOperations;
using Gantry.Model.Nodes;
using Gantry.Model.Provisioning;
using Gantry.Store;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Features.Cluster.Provisioning;

/// <summary>Compares the members of resources with what was set up, and records the differences. It repairs nothing.</summary>
internal sealed class DriftLoop(
    StateStore store,
    IEnumerable<ResourceHandler> handlers,
    TimeProvider time,
    ILogger<DriftLoop> log
) : SnapshotLoop(store, time, log)
{
    private static readonly TimeSpan CheckTimeout = TimeSpan.FromSeconds(45);

    private bool _hasPaused;

    protected override TimeSpan MinInterval => TimeSpan.FromSeconds(10);

    protected override async Task<TimeSpan?> ReconcileAsync(Snapshot state, CancellationToken ct)
    {
        // After a reboot of this machine, its worker needs a moment to start the provisioned services.
        if (!_hasPaused)
        {
            _hasPaused = true;
            return TimeSpan.Zero;
        }

        await Task.WhenAll(
            from resource in state.GetAll<ProvisionedResource>()
            where IsSettled(state, resource)
            from member in resource.Members
            where member is { IsJoined: true, IsLeaving: false }
            select CheckAsync(resource, member, ct)
        );
        return state.GetAll<ProvisionedResource>().Any() ? TimeSpan.Zero : null;
    }

    private static bool IsSettled(Snapshot state, ProvisionedResource resource) =>
        !state.Settings.IsRestoring && !state.GetLatestBatch(resource.Subject).Exists(operation => operation.IsActive);

    private static void Record(
        Transaction tx,
        ProvisionedResource seen,
        ResourceMember member,
        string? drift,
        DateTimeOffset now
    )
    {
        if (
            tx.State.FindByName<ProvisionedResource>(seen.Subject) is not { } resource
            || resource.Version != seen.Version
            || !resource.Members.Contains(member)
            || !IsSettled(tx.State, resource)
        )
            return;

        tx.Put(resource.WithMember(member with { Drift = drift }));
        if (member.Drift is null)
            tx.AddEvent(
                new ClusterEvent(
                    now,
                    ResourceEventType.Drifted,
                    $"The {resource} has drifted. Node {member.Name}: {drift}"
                )
                {
                    NodeId = member.NodeId,
                }
            );
    }

    private async Task CheckAsync(ProvisionedResource resource, ResourceMember member, CancellationToken ct)
    {
        using var timeoutCts = new CancellationTokenSource(CheckTimeout, Time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(ct, timeoutCts.Token);
        try
        {
            var drift = Store.Current.Find(member.NodeId) switch
            {
                null => "It was removed from the cluster.",
                { State: NodeState.Down } => "It is down.",
                { State: not NodeState.Ready } => member.Drift,
                _ => await handlers
                    .First(handler => handler.Kind == resource.Kind)
                    .FindDriftAsync(resource, member, linkedCts.Token),
            };
            if (drift != member.Drift)
                await Store.UpdateAsync(tx => Record(tx, resource, member, drift, Time.GetUtcNow()), ct);
        }
        catch (Exception ex)
            when (ex is NodeOperationException or OperationCanceledException && !ct.IsCancellationRequested)
        {
            // The node cannot answer now, which says nothing about the resource.
        }
    }
}
