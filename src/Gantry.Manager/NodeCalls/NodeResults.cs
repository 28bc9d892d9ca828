using Gantry.Model.NodeOperations;
using Gantry.Model.Nodes;

namespace Gantry.Manager.NodeCalls;

/// <summary>The outcome of one command on several nodes.</summary>
internal sealed record NodeResults<T>(
    List<(Node Node, T Answer)> Answers,
    List<(Node Node, NodeOperationException Error)> Failures
)
{
    /// <summary>The names of the nodes that failed, in order.</summary>
    public IReadOnlyList<string> Missing =>
        [.. Failures.Select(failure => failure.Node.Name).Order(StringComparer.Ordinal)];
}
