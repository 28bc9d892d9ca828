using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.Model.Nodes;

namespace Gantry.Cli.Commands.Cluster.Nodes;

/// <summary>Defines the table that lists nodes.</summary>
internal static class NodeTableDefinition
{
    public static TableDefinition<NodeItem> Create() =>
        new(
            ApiJsonContext.Default.NodeItem,
            node => node.Id.ToString(),
            node => node.Name,
            [
                new("ID", (node, cell) => cell.FormatId(node.Id.ToString()) + (node.IsCurrent ? " *" : "")),
                new("NAME", (node, _) => node.Name),
                new("STATUS", (node, _) => FormatStatus(node)),
                new("AVAILABILITY", (node, _) => $"{node.Availability}"),
                new("ROLE", (node, _) => node.IsManager ? "manager" : "worker"),
                new("TASKS", (node, _) => $"{node.Tasks}"),
                new("CPU", (node, _) => $"{node.Usage.CpuShare:0%} of {node.Facts.Cpus}"),
                new("MEMORY", (node, _) =>
                    $"{ByteSizeFormatter.Format(node.Usage.MemoryUsedBytes)} / {ByteSizeFormatter.Format(node.Facts.MemoryBytes)}"
                ),
                new("ENGINE", (node, _) => node.Facts.EngineVersion),
                new("PROBLEM", (node, cell) => cell.Truncate(node.Problem ?? "", 60)),
                new("VERSION", (node, _) => node.Version ?? "", IsWide: true),
                new("ADDRESS", (node, _) => node.Address, IsWide: true),
                new("PLATFORM", (node, _) => $"{node.Facts.Os}/{node.Facts.Architecture}", IsWide: true),
                new(
                    "RESERVED",
                    (node, _) =>
                        $"{node.Held.CpuNanos / 1e9:0.##} cpu, {ByteSizeFormatter.Format(node.Held.MemoryBytes)}",
                    IsWide: true
                ),
                new("LABELS", (node, _) => string.Join(",", LabelFormatter.Format(node.Labels)), IsWide: true),
            ],
            new Dictionary<string, FilterKeyDefinition<NodeItem>>
            {
                ["id"] = new(node => [node.Id.ToString()], FilterMatchMode.Beginning),
                ["name"] = new(node => [node.Name], FilterMatchMode.Part),
                ["role"] = new(node => [node.IsManager ? "manager" : "worker"]),
                ["availability"] = new(node => [$"{node.Availability}"]),
                ["state"] = new(node => [FormatState(node.State)]),
                ["label"] = new(node => LabelFormatter.GetFilterValues(node.Labels)),
            }
        )
        {
            OptionalColumns = ["ENGINE", "MEMORY", "CPU"],
        };

    // As docker writes it, and like the next column.
    public static string FormatStatus(NodeItem node)
    {
        var text = node.FormatState();
        return char.ToUpperInvariant(text[0]) + text[1..];
    }

    private static string FormatState(NodeState state) =>
        state switch
        {
            NodeState.Ready => "ready",
            NodeState.EngineDown => "engine down",
            NodeState.Down => "down",
            NodeState.Suspected => "suspected",
            NodeState.Incompatible => "incompatible",
            NodeState.Unknown or NodeState.Unrecognized => "unknown",
            _ => throw new InvalidOperationException($"Unknown state: {state}."),
        };
}
