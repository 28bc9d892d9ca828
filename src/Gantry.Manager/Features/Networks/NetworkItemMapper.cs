using Gantry.Manager.Orchestration.Planning;
using Gantry.Manager.State;
using Gantry.Manager.Transport;
using Gantry.Model.Api;

namespace Gantry.Manager.Features.Networks;

/// <summary>Converts networks to their API representation. Pure.</summary>
internal static class NetworkItemMapper
{
    public static IEnumerable<NetworkItem> GetAll(Snapshot state) =>
        state.Networks.Select(n => new NetworkItem(
            n.Name,
            n.Stack,
            n.Spec.Driver,
            n.Spec.External,
            n.Spec.Internal,
            NodeNameMapper.IndexByName(state, n.Subnets),
            NodeNameMapper.IndexByName(state, n.Problems)
        )
        {
            Drift = NodeNameMapper.IndexByName(state, NetworkAndVolumeDriftDetector.Detect(state, n.Spec)),
        });
}
