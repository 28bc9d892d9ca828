using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Manager.NodeCalls;
using Gantry.Model.NodeOperations;
using Gantry.Orchestration.Usage;

namespace Gantry.Manager.Features.Delivery.Sources.Builds;

/// <summary>Carries out the operations that build a commit. See decision 0091.</summary>
internal sealed class BuildHandler(
    CommitReader reader,
    CommitImageBuilder images,
    SourcePoller poller,
    NodeClient nodeClient,
    NodeResourceUsageCache usages
) : INodeOperationHandler
{
    public bool CanRun(NodeOperationType type) => type == NodeOperationType.BuildCommit;

    public Task RunAsync(NodeOperationAttempt attempt, CancellationToken ct) =>
        new BuildRun(attempt, reader, images, poller, nodeClient, usages).RunAsync(ct);
}
