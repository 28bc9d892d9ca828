using Gantry.Compose.Importing;
using Gantry.Model.Importing;
using Gantry.Model.Json;
using Gantry.Store;

namespace Gantry.Manager.Features.Cluster.Imports;

/// <summary>Keeps an imported service with its data: in Gantry, and in Swarm after an undo. Pure.</summary>
internal static class ImportPlacement
{
    /// <summary>
    /// Adds constraints where the homes of volumes do not decide: for bind mounts, and for a volume of one name that has
    /// separate data on several nodes.
    /// </summary>
    public static void Constrain(Snapshot state, SourceService service)
    {
        var perNode = service.Containers.CountBy(container => container.Engine.Node.Name).ToDictionary();
        var hasNamedVolume = service.Containers.Any(container =>
            container.GetLocalVolumes().Any(volume => !volume.IsUnnamed)
        );
        var isSpread = perNode.Count > 1 && hasNamedVolume;
        if (
            service.IsGlobal
            || state.Nodes.Count() == 1
            || !(isSpread || service.Containers.Any(container => container.UsesHostFiles(service.SecretPaths.Values)))
        )
            return;

        foreach (var constraint in Restrict("node.name", [.. perNode.Keys], state.Nodes.Select(node => node.Name)))
            service.AddConstraint(constraint);

        // Without a limit, Gantry would run all replicas on one node, with the data of that node alone.
        if (isSpread)
            service.GetPlacement()["max_replicas_per_node"] = perNode.Values.Max();
    }

    /// <summary>Swarm would start the service on any node, and create an empty volume there.</summary>
    /// <param name="swarm">A manager of the Swarm.</param>
    public static ImportedService PinForUndo(SourceService service, EngineInventory swarm)
    {
        List<DataContainer> containers =
        [
            .. from container in service.Containers
            where container.IsStateful || container.GetLocalVolumes().Any()
            select new DataContainer(container.Id, container.Engine.Node.Id, container.Engine.SwarmNodeId),
        ];
        var nodes = swarm.Json.GetItems("Nodes").ConvertAll(node => node.GetText("ID"));
        return service.Original! with
        {
            DataContainers = containers,
            Constraints =
                service.IsGlobal || containers.Count == 0 || nodes.Count == 1
                    ? []
                    : Restrict("node.id", [.. containers.Select(container => container.SwarmNodeId).Distinct()], nodes),
        };
    }

    // Constraints have no 'or'.
    private static List<string> Restrict(string property, List<string> allowed, IEnumerable<string> all) =>
        allowed is [var only]
            ? [$"{property}=={only}"]
            : [.. all.Except(allowed).Order(StringComparer.Ordinal).Select(other => $"{property}!={other}")];
}
