using Gantry.Model.Nodes;
using Gantry.Model.Provisioning;
using Gantry.Model.Services;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Manager.Features.Cluster.Nodes;

/// <summary>When a node can be replaced or renamed. Pure. Each method returns why not, or null.</summary>
internal static class NodeIdentityRules
{
    public const int MaxNameLength = 63;

    public static string? ValidateName(string name) =>
        name.Length is 0 or > MaxNameLength || !name.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_')
            ? $"use at most {MaxNameLength} letters, digits, '.', '_' and '-'"
            : null;

    public static string? CheckReplacement(Snapshot state, Node node) =>
        !IsAbsent(state, node)
            ? $"Node {node.Name} is not down, so it cannot be replaced. Switch its machine off first."
        : node.IsManager ? $"Node {node.Name} is a manager. Demote it first: gantry node demote {node.Name}"
        : null;

    /// <summary>Machines from one image share a hostname, and get a number. A rebuilt one would lose its constraints by that.</summary>
    public static string? CheckNewNode(Snapshot state, string name) =>
        state.FindNode(name) is { } node && IsAbsent(state, node)
            ? $"Node {name} exists, and is down. To take its place, join with a token from 'gantry node token create --replace {name}'. Otherwise choose another --name."
            : null;

    public static string? CheckRename(Snapshot state, Node node, string? name)
    {
        if (name is null || name == node.Name)
            return null;
        if (ValidateName(name) is { } rule)
            return $"Invalid node name: {rule}.";
        if (state.FindNode(name) is not null)
            return $"Node {name} exists. Remove or rename it first.";
        List<string> users =
        [
            .. state
                .Services.Where(service => DependsOnName(state, service, node))
                .Select(service => $"service {service.FullName}"),
            .. state
                .Volumes.Where(volume => volume.Spec.SharedOn == node.Name)
                .Select(volume => $"volume {volume.Name}"),
            .. state
                .GetAll<ProvisionedResource>()
                .Where(resource => resource.Spec.Nodes.Contains(node.Name))
                .Select(resource => resource.Subject),
        ];
        return users.Count == 0
            ? null
            : $"These depend on the name {node.Name}: {string.Join(", ", users)}. Change or remove them first.";
    }

    // A program such as RabbitMQ finds its data by its hostname.
    private static bool DependsOnName(Snapshot state, Service service, Node node) =>
        service.Spec.Placement.Constraints.Any(text =>
            text.Split('=')[^1].Trim().Equals(node.Name, StringComparison.OrdinalIgnoreCase)
        )
        || (
            service.Container.Hostname?.Contains(".Node.Hostname", StringComparison.Ordinal) is true
            && state.GetTasks(service.Id).Any(task => task.NodeId == node.Id)
        );

    private static bool IsAbsent(Snapshot state, Node node) =>
        ServingTaskSelector.IsSilent(node)
        || (state.Settings.IsRestoring && node is { Inventory: null, State: NodeState.Ready });
}
