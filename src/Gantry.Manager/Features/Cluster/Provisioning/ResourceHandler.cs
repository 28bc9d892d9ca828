using Gantry.Manager.Changes;
using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Model.NodeOperations;
using Gantry.Model.Provisioning;
using Gantry.Wire;

namespace Gantry.Manager.Features.Cluster.Provisioning;

/// <summary>Runs the operations of one kind of resource, and checks its members for drift.</summary>
internal abstract class ResourceHandler : INodeOperationHandler
{
    public abstract ResourceKind Kind { get; }

    public abstract bool CanRun(NodeOperationType type);

    public Task RunAsync(NodeOperationAttempt attempt, CancellationToken ct)
    {
        // A member is deleted by its last operation, which may then be repeated.
        var operation = attempt.Operation;
        var node = operation.Member ?? attempt.NodeId;
        return
            attempt.State.FindByName<ProvisionedResource>(operation.Subject) is { } resource
            && resource.Members.FirstOrDefault(member => member.NodeId == node) is { } member
            ? RunAsync(attempt, resource, member, ct)
            : Task.CompletedTask;
    }

    /// <returns>How a member that has joined differs from what was set up; null if it does not.</returns>
    /// <exception cref="NodeOperationException">That cannot be found out now.</exception>
    public abstract Task<string?> FindDriftAsync(
        ProvisionedResource resource,
        ResourceMember member,
        CancellationToken ct
    );

    /// <summary>Changes the stored resource, which may be newer than the one that the attempt began with.</summary>
    protected static void Update(
        ChangeContext change,
        ProvisionedResource resource,
        Func<ProvisionedResource, ProvisionedResource> update
    )
    {
        if (change.Tx.State.FindByName<ProvisionedResource>(resource.Subject) is not { } stored)
            return;

        if (update(stored) is { Members.Count: > 0 } next)
            change.Tx.Put(next);
        else
            change.Tx.Remove(stored);
    }

    protected static ProvisionedResource WithJoined(
        ProvisionedResource resource,
        ResourceMember member,
        string? externalId = null
    ) => resource.WithMember(member with { IsJoined = true, Drift = null, ExternalId = externalId });

    /// <summary>Deletes a member, and the resource with its last one.</summary>
    protected static Task DeleteMemberAsync(
        NodeOperationAttempt attempt,
        ProvisionedResource resource,
        ResourceMember member,
        CancellationToken ct
    ) =>
        attempt.UpdateAsync(
            change =>
                Update(change, resource, stored =>
                    stored with
                    {
                        Members = [.. stored.Members.Where(other => other.NodeId != member.NodeId)],
                    }
                ),
            ct
        );

    /// <summary>Sends a command that undoes the setup of a member, unless there can be nothing to undo.</summary>
    protected static async Task UndoAsync(
        NodeOperationAttempt attempt,
        ResourceMember member,
        NodeCommand<NoResult> command,
        CancellationToken ct
    )
    {
        try
        {
            if (attempt.State.Find(member.NodeId) is null)
                await attempt.LogAsync(
                    $"Node {member.Name} is no longer in the cluster, so nothing was changed on it.",
                    ct
                );
            else
                await attempt.SendAsync(member.NodeId, command, ct);
        }
        catch (NodeOperationException ex) when (ex.IsRefused && !member.IsJoined)
        {
            await attempt.LogAsync($"Node {member.Name} refuses operations, and was never set up.", ct);
        }
    }

    protected abstract Task RunAsync(
        NodeOperationAttempt attempt,
        ProvisionedResource resource,
        ResourceMember member,
        CancellationToken ct
    );
}
