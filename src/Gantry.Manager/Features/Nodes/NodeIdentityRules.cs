using Gantry.Manager.State;
using Gantry.Model.Nodes;

namespace Gantry.Manager.Features.Nodes;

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

    private static bool IsAbsent(Snapshot state, Node node) =>
        ServingTaskSelector.IsSilent(node)
        || (state.Settings.IsRestoring && node is { Inventory: null, State: NodeState.Ready });
}
