using System.Text.Json.Serialization;

namespace Gantry.Model.Api;

/// <summary>A list returned by the API.</summary>
/// <param name="Revision">Cluster revision of the list; a watch that starts from it misses nothing.</param>
public sealed record ListResponse<T>(IReadOnlyList<T> Items, string Revision)
{
    /// <summary>
    /// Nodes whose data is missing from a list that is collected from several nodes. Absent when nothing is missing.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<NodeQueryFailure>? Missing { get; init; }
}

/// <summary>Data that a node should have provided but did not.</summary>
/// <param name="Reason">User-facing text, including what to do next.</param>
public sealed record NodeQueryFailure(string Node, string Reason);
