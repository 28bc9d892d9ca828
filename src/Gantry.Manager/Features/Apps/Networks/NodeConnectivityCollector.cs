using Gantry.Manager.NodeCalls;
using Gantry.Model.Api;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Features.Apps.Networks;

/// <summary>Collects the network state of all nodes and finds inconsistencies.</summary>
internal sealed class NodeConnectivityCollector(StateStore store, NodeClient nodeClient)
{
    /// <param name="service">The service's full name, or null for all services.</param>
    public async Task<ClusterNetworkStatus> ReadAsync(string? service, CancellationToken ct)
    {
        var results = await nodeClient.CallAllAsync(new NodeCommand.ReadNetworkStatus(), ct);
        var known = results.Answers.Select(a => a.Answer with { Node = a.Node.Name }).ToList();
        return new ClusterNetworkStatus(
            known,
            [
                .. NetworkConsistencyCheck
                    .Check(store.Current, known)
                    .Where(f => service is null || f.Service is null || f.Service == service),
            ],
            results.Missing
        );
    }
}
