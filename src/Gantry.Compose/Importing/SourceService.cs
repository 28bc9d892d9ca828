using System.Text.Json.Nodes;
using Gantry.Model.Importing;

namespace Gantry.Compose.Importing;

/// <summary>A service of Swarm or Compose, while it is converted.</summary>
/// <param name="Name">The name within its stack.</param>
/// <param name="Containers">In the order of the slots that they get in Gantry.</param>
public sealed record SourceService(SourceStack Stack, string Name, IReadOnlyList<SourceContainer> Containers)
{
    public string FullName => $"{Stack.Name}_{Name}";

    /// <summary>Its section of the compose file.</summary>
    public JsonObject Definition { get; } = [];

    /// <summary>How to stop and start the original.</summary>
    public ImportedService? Original { get; set; }

    public bool IsGlobal { get; init; }

    /// <summary>The paths at which its containers have secrets, by the name that each gets in Gantry.</summary>
    public SortedDictionary<string, string> SecretPaths { get; } = new(StringComparer.Ordinal);

    /// <summary>Records something that the import does not carry over.</summary>
    public void Warn(string message) => Stack.Warnings.Add($"{FullName}: {message}");

    /// <summary>Records a reason to refuse the import.</summary>
    public void Refuse(string message) => Stack.Problems.Add($"{FullName}: {message}");

    /// <summary>Returns <c>deploy.placement</c>, after creating it if necessary.</summary>
    public JsonObject GetPlacement() => Definition.GetOrAddMap("deploy").GetOrAddMap("placement");

    public void AddConstraint(string constraint)
    {
        if (!GetPlacement().GetOrAddList("constraints").Any(other => $"{other}" == constraint))
            GetPlacement().Append("constraints", constraint);
    }
}
