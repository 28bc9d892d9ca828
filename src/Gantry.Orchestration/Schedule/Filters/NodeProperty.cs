using Gantry.Model.Nodes;

namespace Gantry.Orchestration.Schedule.Filters;

/// <summary>A node property for constraints and spreading; named as in Swarm, plus <c>node.name</c>.</summary>
internal sealed class NodeProperty
{
    public const string KnownProperties =
        "node.id, node.name, node.hostname, node.role, node.ip, node.platform.os, node.platform.arch, node.labels.<label>, engine.labels.<label>";

    private const string NodeLabels = "node.labels.";
    private const string EngineLabels = "engine.labels.";

    private readonly Func<Node, string?> _read;

    private NodeProperty(string name, Func<Node, string?> read, string? label = null)
    {
        Name = name;
        _read = read;
        NodeLabel = label;
    }

    public string Name { get; }

    /// <summary>
    /// The label's name, or null if the property is not a label that <c>gantry node update</c> can set.
    /// </summary>
    public string? NodeLabel { get; }

    private bool IsLabel => Name.Contains(".labels.", StringComparison.OrdinalIgnoreCase);

    public bool IsArchitecture => Name == "node.platform.arch";

    public bool IsAddress => Name == "node.ip";

    /// <returns>Null when there is no such property.</returns>
    public static NodeProperty? TryParse(string name)
    {
        if (name.StartsWith(NodeLabels, StringComparison.OrdinalIgnoreCase) && name.Length > NodeLabels.Length)
        {
            var label = name[NodeLabels.Length..];
            return new NodeProperty(name, node => node.Labels.GetValueOrDefault(label), label);
        }

        if (name.StartsWith(EngineLabels, StringComparison.OrdinalIgnoreCase) && name.Length > EngineLabels.Length)
        {
            var label = name[EngineLabels.Length..];
            return new NodeProperty(name, node => node.Facts.EngineLabels.GetValueOrDefault(label));
        }

        var known = name.ToLowerInvariant();
        Func<Node, string?>? read = known switch
        {
            "node.id" => node => node.Id.ToString(),
            "node.name" or "node.hostname" => node => node.Name,
            "node.role" => node => node.IsManager ? "manager" : "worker",
            "node.ip" => node => GetHost(node.Address),
            "node.platform.os" => node => node.Facts.Os,
            "node.platform.arch" => node => PlatformFilter.NormalizeArchitecture(node.Facts.Architecture),
            _ => null,
        };
        return read is null ? null : new NodeProperty(known, read);
    }

    /// <returns>Null when the node does not have the property.</returns>
    public string? GetValue(Node node)
    {
        // A label may be set to an empty value; an empty fact is unknown.
        var value = _read(node);
        return value is "" && !IsLabel ? null : value;
    }

    private static string GetHost(string address) =>
        System.Net.IPEndPoint.TryParse(address, out var endpoint) ? endpoint.Address.ToString() : address;
}
