using Gantry.Model.NodeOperations;
using Gantry.Model.Nodes;
using Gantry.Orchestration.Planning;
using Gantry.Store;

namespace Gantry.Manager.Features.Cluster.NodeOperations;

/// <summary>What to do next with an operation that has not ended. A closed set.</summary>
internal abstract record NodeOperationDecision
{
    private NodeOperationDecision() { }

    /// <summary>Pure.</summary>
    public static NodeOperationDecision Decide(Snapshot state, NodeOperation operation, DateTimeOffset now)
    {
        var dependencies = GetDependencies(state, operation);
        var unsuccessful = dependencies.Find(other =>
            other.State is NodeOperationState.Failed or NodeOperationState.Cancelled
        );
        if (operation.IsRollback && dependencies.TrueForAll(other => other.State == NodeOperationState.Succeeded))
            return new Delete();
        if (!operation.IsRollback && unsuccessful is not null)
            return new Fail($"It was not started, because operation {unsuccessful.Id} did not succeed.");

        var wait = DescribeWait(state, operation);
        if (now >= operation.QueuedAt + operation.Timeout)
            return new Fail(
                $"It timed out after {SpecDiffBuilder.FormatDuration(operation.Timeout)}. {wait ?? operation.Problem ?? (operation.Output is [.., var last] ? last : null)}".Trim()
            );
        return wait is not null || operation.RetryAt > now ? new Wait() : new Run();
    }

    /// <returns>Null if only its next attempt is ahead.</returns>
    public static string? DescribeWait(Snapshot state, NodeOperation operation) =>
        state.Settings.IsRestoring ? "Waiting until the restore of the cluster is confirmed."
        : GetDependencies(state, operation).Find(other => other.IsActive) is { } dependency
            ? $"Waiting for operation {dependency.Id}."
        : operation.NodeId is { } id && state.Find(id) is { State: not (NodeState.Ready or NodeState.EngineDown) } node
            ? $"Waiting for node {node.Name}, which is not connected."
        : null;

    private static List<NodeOperation> GetDependencies(Snapshot state, NodeOperation operation) =>
        [.. operation.DependsOn.Select(state.FindOperation).OfType<NodeOperation>()];

    /// <summary>Starts an attempt, unless one is in progress.</summary>
    public sealed record Run : NodeOperationDecision;

    /// <summary>Starts no attempt. One that is in progress goes on.</summary>
    public sealed record Wait : NodeOperationDecision;

    public sealed record Fail(string Problem) : NodeOperationDecision;

    /// <summary>A rollback that is not needed.</summary>
    public sealed record Delete : NodeOperationDecision;
}
