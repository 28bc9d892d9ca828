using Gantry.Manager.Changes;
using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Manager.Features.Data.Volumes;
using Gantry.Manager.NodeCalls;
using Gantry.Manager.Transport;
using Gantry.Model.NodeOperations;
using Gantry.Model.Provisioning;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Features.Cluster.Provisioning;

/// <summary>Creates and removes the NFS export of a shared volume.</summary>
internal sealed class SharedVolumeHandler(StateStore store, NodeClient client, RemoveVolumeOperation removeVolume)
    : ResourceHandler
{
    public override ResourceKind Kind => ResourceKind.Volume;

    public override bool CanRun(NodeOperationType type) =>
        type is NodeOperationType.CreateExport or NodeOperationType.RemoveExport;

    public override Task<string?> FindDriftAsync(
        ProvisionedResource resource,
        ResourceMember member,
        CancellationToken ct
    ) => client.CallAsync(member.NodeId, new NodeCommand.CheckExport(resource.Name), ct);

    /// <summary>Removes the volumes through which nodes mount the export. They contain no data.</summary>
    /// <exception cref="ApiProblemException">A service or a container uses the volume.</exception>
    public async Task RemoveMountsAsync(string name, RequestContext call, CancellationToken ct)
    {
        if (store.Current is var state && state.FindVolume(name) is { Spec.SharedOn: not null } volume)
            await removeVolume.RunAsync(
                name,
                [
                    .. state.Nodes.Where(node =>
                        volume.Nodes.Contains(node.Id) || node.MadeVolumes?.Any(made => made.Name == name) == true
                    ),
                ],
                isEverywhere: true,
                call,
                ct
            );
    }

    protected override async Task RunAsync(
        NodeOperationAttempt attempt,
        ProvisionedResource resource,
        ResourceMember member,
        CancellationToken ct
    )
    {
        if (attempt.Operation.Type == NodeOperationType.RemoveExport)
        {
            // First, because a mount hangs once its server is gone.
            await RemoveMountsAsync(resource.Name, new RequestContext(attempt.Caller), ct);
            await UndoAsync(attempt, member, new NodeCommand.RemoveExport(resource.Name, resource.DeletesData), ct);
            await DeleteMemberAsync(attempt, resource, member, ct);
            return;
        }

        await attempt.SendAsync(
            new NodeCommand.CreateExport(
                resource.Name,
                resource.Spec.Folder ?? resource.Name,
                member.Address,
                member.IsJoined
            ),
            ct
        );
        await attempt.UpdateAsync(
            change =>
            {
                Update(change, resource, stored => WithJoined(stored, member));
                SharedVolumeChanges.MarkExported(change.Tx, resource.Name);
            },
            ct
        );
    }
}
