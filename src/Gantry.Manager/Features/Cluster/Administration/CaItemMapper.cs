using Gantry.Manager.Crypto;
using Gantry.Model.Api;
using Gantry.Model.Settings;
using Gantry.Store;

namespace Gantry.Manager.Features.Cluster.Administration;

/// <summary>Converts the cluster's CA to its API representation.</summary>
internal static class CaItemMapper
{
    /// <param name="settings">The settings of <paramref name="state"/>, or those that a dry run would produce.</param>
    public static CaItem ToItem(Snapshot state, ClusterSettings settings, ClusterCertificateAuthority authority) =>
        new(
            authority.Fingerprint,
            authority.ValidUntil,
            settings.CaRotation is { } rotation ? ToItem(state, rotation) : null
        );

    private static CaRotationItem ToItem(Snapshot state, CaRotation rotation) =>
        new(
            rotation.From,
            rotation.BeganAt,
            rotation.Actor,
            rotation.IsFinishing,
            state.Nodes.Count(n => n.KeyHash is not null && rotation.IsFollowedBy(n)),
            [.. rotation.GetPendingNodes(state.Nodes).Select(n => new CaRotationPendingNode(n.Id, n.Name, n.State))]
        );
}
