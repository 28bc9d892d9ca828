using Gantry.Model.Ids;
using Gantry.Orchestration.Queries;

namespace Gantry.Orchestration.Endpoints;

/// <summary>The routes of one service, as each node sees them. All nodes without a container of it share the same objects.</summary>
internal sealed class RoutesByNode<T>
{
    private readonly Dictionary<NodeId, IReadOnlyList<T>> _onHosts = [];
    private readonly IReadOnlyList<T> _elsewhere;

    private RoutesByNode(IReadOnlyList<T> elsewhere) => _elsewhere = elsewhere;

    /// <param name="create">Returns the routes for a node that has an endpoint, or for null, those of all other nodes.</param>
    /// <returns>The previous object if no node's routes have changed.</returns>
    public static RoutesByNode<T> Build(
        IReadOnlyList<ServiceEndpoint> endpoints,
        Func<NodeId?, IReadOnlyList<T>> create,
        RoutesByNode<T>? before
    )
    {
        var routes = new RoutesByNode<T>(create(null).ReuseEqualItems(before?._elsewhere));
        foreach (var host in endpoints.Select(endpoint => endpoint.Node).Distinct())
            routes._onHosts[host] = create(host).ReuseEqualItems(before?.GetForNode(host));
        return before is not null && routes.IsSameAs(before) ? before : routes;
    }

    public IReadOnlyList<T> GetForNode(NodeId node) => _onHosts.GetValueOrDefault(node, _elsewhere);

    private bool IsSameAs(RoutesByNode<T> other) =>
        ReferenceEquals(_elsewhere, other._elsewhere)
        && _onHosts
            .Keys.Concat(other._onHosts.Keys)
            .All(node => ReferenceEquals(GetForNode(node), other.GetForNode(node)));
}
