using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Networks;
using Gantry.Orchestration.Planning;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Networks;

/// <summary>Converts networks to their API representation. Pure.</summary>
internal static class NetworkItemMapper
{
    public static IEnumerable<NetworkItem> GetAll(Snapshot state) => state.Networks.Select(n => ToItem(state, n));

    public static NetworkItem ToItem(Snapshot state, Network network) =>
        new(
            network.Name,
            network.Stack,
            network.Spec.Driver,
            network.Spec.External,
            network.Spec.Internal,
            NodeNameMapper.IndexByName(state, network.Subnets),
            NodeNameMapper.IndexByName(state, network.Problems)
        )
        {
            Drift = NodeNameMapper.IndexByName(state, NetworkAndVolumeDriftDetector.Detect(state, network.Spec)),
            Labels = network.Spec.Labels,
        };
}
