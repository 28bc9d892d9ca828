using Gantry.Manager.Operations;
using Gantry.Manager.State;
using Gantry.Model.Nodes;
using Gantry.Model.Wire;

namespace Gantry.Manager.Transport;

/// <summary>The responses of the nodes to one query.</summary>
/// <param name="All">The results, ordered by node name.</param>
/// <param name="Missing">Names of nodes that did not answer.</param>
internal sealed record NodeQueryResults<T>(IReadOnlyList<(Node Node, T Answer)> All, IReadOnlyList<string> Missing)
    where T : class
{
    /// <param name="createRequest">
    /// Creates the request from the stream's id. The worker answers with one <typeparamref name="T"/> as JSON.
    /// </param>
    /// <param name="maxLength">Maximum length of an answer in bytes.</param>
    public static async Task<NodeQueryResults<T>> ReadAsync(
        StateStore store,
        WorkerStreamOpener streams,
        Func<string, WorkerStreamRequest> createRequest,
        int maxLength,
        CancellationToken ct
    )
    {
        var nodes = WorkerStreamOpener
            .GetReachableNodes(store.Current)
            .OrderBy(n => n.Name, StringComparer.Ordinal)
            .ToList();
        var answers = nodes
            .Zip(await Task.WhenAll(nodes.Select(n => QueryNodeAsync(streams, n, createRequest, maxLength, ct))))
            .ToList();
        var away = store
            .Current.Nodes.Where(n => n.State is not (NodeState.Ready or NodeState.Unknown))
            .Select(n => n.Name);
        return new NodeQueryResults<T>(
            [.. from result in answers where result.Second is not null select (result.First, result.Second)],
            [
                .. answers
                    .Where(a => a.Second is null)
                    .Select(a => a.First.Name)
                    .Concat(away)
                    .Order(StringComparer.Ordinal),
            ]
        );
    }

    /// <returns>Null if the node did not answer.</returns>
    private static async Task<T?> QueryNodeAsync(
        WorkerStreamOpener streams,
        Node node,
        Func<string, WorkerStreamRequest> createRequest,
        int maxLength,
        CancellationToken ct
    )
    {
        try
        {
            var response = await streams.ReadAsync(node.Id, createRequest, maxLength, ct);
            return response.Length == 0 ? null : JsonWithoutDefaults.Read<T>(response.Span);
        }
        catch (Exception ex) when (ex is WorkerConnectionException or IOException)
        {
            return null;
        }
    }
}
