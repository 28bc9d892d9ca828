using Gantry.Manager.Operations;
using Gantry.Model.Nodes;
using Gantry.Model.Wire;

namespace Gantry.Manager.Transport;

/// <summary>The responses of the nodes to one query.</summary>
/// <param name="All">Ordered by the name of the node.</param>
/// <param name="Missing">Names of nodes that did not answer.</param>
internal sealed record NodeQueryResults<T>(IReadOnlyList<(Node Node, T Answer)> All, IReadOnlyList<string> Missing)
    where T : class
{
    /// <param name="make">Creates the request from the stream's id. The worker answers with one <typeparamref name="T"/> as JSON.</param>
    /// <param name="longest">Maximum length of an answer in bytes.</param>
    public static async Task<NodeQueryResults<T>> ReadAsync(ControlApiDependencies api, Func<string, WorkerStreamRequest> make, int longest, CancellationToken ct)
    {
        var nodes = WorkerStreamOpener.GetReachableNodes(api.Store.Current).OrderBy(n => n.Name, StringComparer.Ordinal).ToList();
        var answers = nodes.Zip(await Task.WhenAll(nodes.Select(n => QueryNodeAsync(api, n, make, longest, ct)))).ToList();
        var away = api.Store.Current.Nodes.Where(n => n.State is not (NodeState.Ready or NodeState.Unknown)).Select(n => n.Name);
        return new NodeQueryResults<T>(
            [.. from answer in answers where answer.Second is not null select (answer.First, answer.Second)],
            [.. answers.Where(a => a.Second is null).Select(a => a.First.Name).Concat(away).Order(StringComparer.Ordinal)]);
    }

    /// <returns>Null if the node did not answer.</returns>
    private static async Task<T?> QueryNodeAsync(ControlApiDependencies api, Node node, Func<string, WorkerStreamRequest> make, int longest, CancellationToken ct)
    {
        try
        {
            var answer = await api.Streams.ReadAsync(node.Id, make, longest, ct);
            return answer.Length == 0 ? null : JsonWithoutDefaults.Read<T>(answer.Span);
        }
        catch (Exception broken) when (broken is WorkerConnectionException or IOException)
        {
            return null;
        }
    }
}
