using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Nodes;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Networks;

/// <summary>Defines the watchable lists for networks, and the changes that affect them.</summary>
internal static class NetworkLists
{
    public static WatchableList<NetworkItem> Create() =>
        new(
            NetworkItemMapper.GetAll,
            item => item.Name,
            (state, name) => NetworkItemMapper.GetAll(state).FirstOrDefault(n => n.Name == name),
            (_, change) =>
                change switch
                {
                    ObjectChange.Of<Model.Networks.Network> { Latest: var network } => [network.Name],
                    ObjectChange.Of<Node> node when !ReferenceEquals(node.Old?.MadeNetworks, node.New?.MadeNetworks) =>
                        (node.Old?.MadeNetworks ?? [])
                            .Concat(node.New?.MadeNetworks ?? [])
                            .Select(n => n.Name)
                            .Distinct(),
                    _ => [],
                }
        )
        {
            PartFor = (_, item, caller) => caller.CanSee(item.Stack) ? item : null,
        };
}
