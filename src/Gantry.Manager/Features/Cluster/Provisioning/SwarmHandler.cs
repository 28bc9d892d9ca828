using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Manager.NodeCalls;
using Gantry.Model.NodeOperations;
using Gantry.Model.Provisioning;
using Gantry.Wire;

namespace Gantry.Manager.Features.Cluster.Provisioning;

/// <summary>Lets the engines of nodes create, join and leave a Swarm.</summary>
internal sealed class SwarmHandler(NodeClient client, ResourceCredentialsCipher credentials)
    : ResourceHandler,
        IDisposable
{
    /// <summary>An engine that leaves at the same time as its peers keeps its gossip port open until it restarts.</summary>
    private readonly SemaphoreSlim _leaveLock = new(1, 1);

    public override ResourceKind Kind => ResourceKind.Swarm;

    public override bool CanRun(NodeOperationType type) =>
        type
            is NodeOperationType.InitSwarm
                or NodeOperationType.JoinSwarm
                or NodeOperationType.LeaveSwarm
                or NodeOperationType.RemoveSwarmNode;

    public override Task<string?> FindDriftAsync(
        ProvisionedResource resource,
        ResourceMember member,
        CancellationToken ct
    )
    {
        var check = new NodeCommand.CheckSwarm(
            GetMembership(resource, member),
            [.. resource.Members.Select(other => other.ExternalId).OfType<string>()]
        );
        return client.CallAsync(member.NodeId, check, ct);
    }

    public void Dispose() => _leaveLock.Dispose();

    protected override Task RunAsync(
        NodeOperationAttempt attempt,
        ProvisionedResource resource,
        ResourceMember member,
        CancellationToken ct
    ) =>
        attempt.Operation.Type == NodeOperationType.InitSwarm ? InitAsync(attempt, resource, member, ct)
        : attempt.Operation.Type == NodeOperationType.JoinSwarm ? JoinAsync(attempt, resource, member, ct)
        : attempt.Operation.Type == NodeOperationType.LeaveSwarm ? LeaveAsync(attempt, resource, member, ct)
        : RemoveNodeAsync(attempt, resource, member, ct);

    private static SwarmMembership GetMembership(ProvisionedResource resource, ResourceMember member) =>
        resource.Swarm! with
        {
            NodeId = member.ExternalId,
        };

    private async Task LeaveAsync(
        NodeOperationAttempt attempt,
        ProvisionedResource resource,
        ResourceMember member,
        CancellationToken ct
    )
    {
        await _leaveLock.WaitAsync(ct);
        try
        {
            await UndoAsync(attempt, member, new NodeCommand.LeaveSwarm(GetMembership(resource, member)), ct);
        }
        finally
        {
            _leaveLock.Release();
        }

        if (resource.IsRemoved)
            await DeleteMemberAsync(attempt, resource, member, ct);
    }

    private static async Task RemoveNodeAsync(
        NodeOperationAttempt attempt,
        ProvisionedResource resource,
        ResourceMember member,
        CancellationToken ct
    )
    {
        await attempt.SendAsync(new NodeCommand.RemoveSwarmNode(resource.Swarm!, member.Address), ct);
        await DeleteMemberAsync(attempt, resource, member, ct);
    }

    private async Task InitAsync(
        NodeOperationAttempt attempt,
        ProvisionedResource resource,
        ResourceMember member,
        CancellationToken ct
    )
    {
        var result = await attempt.SendAsync(
            new NodeCommand.InitSwarm(GetMembership(resource, member), member.Address),
            ct
        );
        await attempt.UpdateAsync(
            change =>
                Update(change, resource, stored =>
                    credentials.Seal(WithJoined(stored, member, result.ManagerId), result.Credentials) with
                    {
                        Swarm = stored.Swarm! with { ManagerId = result.ManagerId },
                    }
                ),
            ct
        );
    }

    private async Task JoinAsync(
        NodeOperationAttempt attempt,
        ProvisionedResource resource,
        ResourceMember member,
        CancellationToken ct
    )
    {
        var token = credentials.Open(resource).JoinToken ?? "";
        var id = await attempt.SendAsync(
            new NodeCommand.JoinSwarm(GetMembership(resource, member), member.Address, token),
            ct
        );

        // An engine that joins again gets a new ID, and the manager would list the old one as down for ever.
        if (member.IsJoined && id != member.ExternalId)
            await attempt.SendAsync(
                resource.FindPrimary()!.NodeId,
                new NodeCommand.RemoveSwarmNode(resource.Swarm!, member.Address, id),
                ct
            );
        await attempt.UpdateAsync(change => Update(change, resource, stored => WithJoined(stored, member, id)), ct);
    }
}
