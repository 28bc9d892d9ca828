using System.Text.Json.Serialization;
using Gantry.Model.Nodes;

namespace Gantry.Model.Api;

/// <summary>Body of <c>POST /v1/nodes/{id}/update</c>. Null leaves a setting unchanged.</summary>
public sealed record NodeUpdateRequest(
    NodeAvailability? Availability = null,
    IReadOnlyDictionary<string, string>? LabelAdd = null,
    IReadOnlyList<string>? LabelRemove = null
)
{
    /// <summary>Drains the node even if that stops services.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Force { get; init; }

    /// <summary>How many tasks may use each GPU at the same time, 1 to 64.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int? GpuSharing { get; init; }

    /// <summary>Renames the node. Refused while something depends on its name.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string? Name { get; init; }

    /// <summary>Forgets the machines that were refused because they have a copy of the node's key.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool ForgetClones { get; init; }
}
