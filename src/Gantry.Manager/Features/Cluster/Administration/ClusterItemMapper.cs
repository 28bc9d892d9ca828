using Gantry.Model.Api;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Settings;
using Gantry.Orchestration.Allocate;
using Gantry.Store;

namespace Gantry.Manager.Features.Cluster.Administration;

/// <summary>Converts the cluster to its API representation. Pure.</summary>
internal static class ClusterItemMapper
{
    /// <param name="settings">The settings of <paramref name="state"/>, or those that a dry run would produce.</param>
    public static ClusterItem ToItem(Snapshot state, ClusterSettings settings)
    {
        var taken = state.Networks.SelectMany(n => n.Subnets.Values).ToList();
        return ClusterItem.FromSettings(settings, new SubnetPool(settings.AddressPool).MostNodes) with
        {
            Nodes =
            [
                .. state.Nodes.OrderBy(n => n.Index).Select(node => ToAddressPool(node, settings.AddressPool, taken)),
            ],
            NeedSecretsAtBoot = !settings.SecretsOnDisk && ListSecretUsers(state) is [_, ..] users ? users : null,
        };
    }

    // A secret in a variable is part of the container.
    private static List<string> ListSecretUsers(Snapshot state) =>
        [
            .. state
                .Services.Where(service => service is { WantedReplicas: > 0, FileSpec.Mode.IsJob: false })
                .Where(service =>
                    service.Container.Secrets.Any(secret => !secret.IsVariable)
                    || service.Spec.Ingress.Any(route => route is { Tls: not null } or { BasicAuth: not null })
                )
                .Select(service => service.FullName)
                .Order(StringComparer.Ordinal),
        ];

    private static NodeAddressPool ToAddressPool(Node node, string addressPool, IReadOnlyList<string> taken)
    {
        var pool = new SubnetPool(addressPool, foreign: node.ForeignRanges);
        if (node.Index >= pool.MostNodes)
            return new NodeAddressPool(node.Name, null, 0, 0, 0);
        var usage = pool.GetUsage(node.Index, taken);
        return new NodeAddressPool(node.Name, usage.Range, usage.Used, usage.Blocked, usage.Total);
    }
}
