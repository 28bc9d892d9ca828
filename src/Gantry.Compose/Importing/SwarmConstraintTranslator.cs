using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Gantry.Model.Json;

namespace Gantry.Compose.Importing;

/// <summary>Rewrites placement constraints, so that they select the same machines in Gantry as in Swarm.</summary>
/// <param name="swarm">A manager of the Swarm.</param>
/// <param name="engines">All nodes of Gantry that have answered.</param>
public sealed partial class SwarmConstraintTranslator(EngineInventory swarm, IReadOnlyList<EngineInventory> engines)
{
    /// <summary>Stands for <c>node.role</c>, if Gantry's managers are not those of the Swarm.</summary>
    private const string RoleLabel = "swarm.role";

    private bool HasSameRoles =>
        engines.All(engine =>
            FindSwarmNode(engine) is not { } node || node.GetText("Spec.Role") == "manager" == engine.Node.IsManager
        );

    /// <summary>Returns the labels that a node needs in Gantry. Empty if it is not in the Swarm.</summary>
    public Dictionary<string, string> GetLabels(EngineInventory engine)
    {
        var labels = FindSwarmNode(engine).GetTextMap("Spec.Labels");
        if (FindSwarmNode(engine) is { } node && !HasSameRoles)
            labels[RoleLabel] = node.GetText("Spec.Role");
        return labels;
    }

    public string Translate(string constraint)
    {
        if (ConstraintRegex().Match(constraint) is not { Success: true, Groups: var parts })
            return constraint;

        var (property, comparison, value) = (parts[1].Value.ToLowerInvariant(), parts[2].Value, parts[3].Value);
        if (property == "node.role")
            return HasSameRoles ? constraint : $"node.labels.{RoleLabel}{comparison}{value}";

        var path = property == "node.id" ? "ID" : "Description.Hostname";
        return
            engines
                .Where(engine => FindSwarmNode(engine).GetText(path).Equals(value, StringComparison.OrdinalIgnoreCase))
                .ToList()
                is [{ Node.Name: var name }]
            && name != value
            ? $"node.name{comparison}{name}"
            : constraint;
    }

    [GeneratedRegex(@"\A\s*(node\.(?:id|hostname|role))\s*(==|!=)\s*(\S+)\s*\z", RegexOptions.IgnoreCase)]
    private static partial Regex ConstraintRegex();

    private JsonNode? FindSwarmNode(EngineInventory engine) => swarm.FindObject("Nodes", "ID", engine.SwarmNodeId);
}
