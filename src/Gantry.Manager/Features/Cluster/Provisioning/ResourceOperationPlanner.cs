using Gantry.Manager.Changes;
using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Model.NodeOperations;
using Gantry.Model.Provisioning;

namespace Gantry.Manager.Features.Cluster.Provisioning;

/// <summary>Queues the operations that let the members of a resource join and leave, with their dependencies. Pure.</summary>
internal static class ResourceOperationPlanner
{
    /// <summary>Long enough for a download, or for a node that reboots.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromMinutes(15);

    /// <param name="includesJoined">Also sets up again the members that have joined.</param>
    public static void Enqueue(ChangeContext change, ProvisionedResource resource, bool includesJoined)
    {
        var batch = new NodeOperationBatch(change);
        var primary = resource.FindPrimary();

        // Servers change one at a time, as etcd needs it. Other members only need the servers.
        NodeOperation? lastServer = null;
        foreach (
            var member in resource
                .Members.Where(m => !m.IsLeaving && (includesJoined || !m.IsJoined))
                .OrderBy(m => !m.IsServer)
        )
        {
            var join = Add(GetJoinType(resource.Kind, member), member, lastServer);
            lastServer = member.IsServer ? join : lastServer;
        }

        foreach (var member in resource.Members.Where(member => member.IsLeaving))
        {
            if (primary is null)
                Add(GetLeaveType(resource.Kind), member, after: null);
            else if (resource.Kind == ResourceKind.Swarm)
                Add(
                    NodeOperationType.RemoveSwarmNode,
                    member,
                    Add(NodeOperationType.LeaveSwarm, member, after: null),
                    primary
                );
            else
                lastServer = Add(
                    NodeOperationType.UninstallK3s,
                    member,
                    Add(NodeOperationType.RemoveK3sNode, member, lastServer, primary)
                );
        }

        NodeOperation Add(
            NodeOperationType type,
            ResourceMember member,
            NodeOperation? after,
            ResourceMember? on = null
        ) =>
            batch.Add(type, resource.Subject, (on ?? member).NodeId, Timeout, operation =>
                operation with
                {
                    DependsOn = after is null ? [] : [after.Id],
                    Member = on is null ? null : member.NodeId,
                }
            );
    }

    private static NodeOperationType GetJoinType(ResourceKind kind, ResourceMember member) =>
        kind switch
        {
            ResourceKind.Volume => NodeOperationType.CreateExport,
            ResourceKind.S3 => NodeOperationType.DeployS3,
            ResourceKind.Swarm => member.IsServer ? NodeOperationType.InitSwarm : NodeOperationType.JoinSwarm,
            ResourceKind.K3s => NodeOperationType.InstallK3s,
            _ => throw new ArgumentOutOfRangeException(nameof(kind)),
        };

    private static NodeOperationType GetLeaveType(ResourceKind kind) =>
        kind switch
        {
            ResourceKind.Volume => NodeOperationType.RemoveExport,
            ResourceKind.S3 => NodeOperationType.RemoveS3,
            ResourceKind.Swarm => NodeOperationType.LeaveSwarm,
            ResourceKind.K3s => NodeOperationType.UninstallK3s,
            _ => throw new ArgumentOutOfRangeException(nameof(kind)),
        };
}
