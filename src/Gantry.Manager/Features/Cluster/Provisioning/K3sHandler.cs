using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Manager.NodeCalls;
using Gantry.Model.NodeOperations;
using Gantry.Model.Provisioning;
using Gantry.Wire;

namespace Gantry.Manager.Features.Cluster.Provisioning;

/// <summary>Installs and removes the servers and agents of a K3s cluster.</summary>
internal sealed class K3sHandler(NodeClient client, ResourceCredentialsCipher credentials) : ResourceHandler
{
    public override ResourceKind Kind => ResourceKind.K3s;

    public override bool CanRun(NodeOperationType type) =>
        type is NodeOperationType.InstallK3s or NodeOperationType.UninstallK3s or NodeOperationType.RemoveK3sNode;

    public override Task<string?> FindDriftAsync(
        ProvisionedResource resource,
        ResourceMember member,
        CancellationToken ct
    ) => client.CallAsync(member.NodeId, new NodeCommand.CheckK3s(resource.Name), ct);

    protected override async Task RunAsync(
        NodeOperationAttempt attempt,
        ProvisionedResource resource,
        ResourceMember member,
        CancellationToken ct
    )
    {
        if (attempt.Operation.Type == NodeOperationType.RemoveK3sNode)
        {
            await attempt.SendAsync(new NodeCommand.RemoveK3sNode(resource.Name, GetNodeName(member)), ct);
        }
        else if (attempt.Operation.Type == NodeOperationType.UninstallK3s)
        {
            await UndoAsync(attempt, member, new NodeCommand.UninstallK3s(resource.Name, resource.DeletesData), ct);
            await DeleteMemberAsync(attempt, resource, member, ct);
        }
        else
        {
            var tokens = await attempt.SendAsync(CreateInstall(attempt, resource, member), ct);
            var issued = member == resource.FindPrimary() ? tokens : null;
            await attempt.UpdateAsync(
                change => Update(change, resource, stored => credentials.Seal(WithJoined(stored, member), issued)),
                ct
            );
        }
    }

    // The name of a Kubernetes node is a DNS name in lower case.
    private static string GetNodeName(ResourceMember member) => member.Name.ToLowerInvariant().Replace('_', '-');

    private NodeCommand.InstallK3s CreateInstall(
        NodeOperationAttempt attempt,
        ProvisionedResource resource,
        ResourceMember member
    )
    {
        var primary = resource.FindPrimary()!;
        var stored = credentials.Open(resource);
        return new NodeCommand.InstallK3s(
            resource.Name,
            resource.Spec.Release!,
            GetNodeName(member),
            member.Address,
            attempt.State.Find(member.NodeId)?.Address ?? member.Address,
            member.IsServer,
            resource.Spec.IsHighlyAvailable,
            HasData: member is { IsJoined: true, IsServer: true },
            member == primary ? null : primary.Address,
            member == primary
                ? null
                : new ResourceCredentials
                {
                    JoinToken = stored.JoinToken,
                    ServerToken = member.IsServer ? stored.ServerToken : null,
                }
        );
    }
}
