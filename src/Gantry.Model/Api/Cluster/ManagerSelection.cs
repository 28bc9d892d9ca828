using System.Text.Json.Serialization;

namespace Gantry.Model.Api;

/// <summary>Request and response of the routes that promote, demote, and transfer the leadership.</summary>
/// <param name="Nodes">In a request, names or IDs of nodes. In a response, the names of the nodes that it concerns.</param>
public sealed record ManagerSelection(IReadOnlyList<string> Nodes)
{
    /// <summary>In a response, what the change puts at risk. Null: nothing.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public IReadOnlyList<string>? Warnings { get; init; }
}
