using Gantry.Manager.Features.NodeOperations;
using Gantry.Manager.NodeCalls;
using Gantry.Manager.State;
using Gantry.Model.NodeOperations;

namespace Gantry.Manager.Features.Sources.Builds;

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
