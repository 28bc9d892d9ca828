using System.Text.Json.Serialization;
using Gantry.Model.Nodes;

namespace Gantry.Model.Api;

/// <summary>Body of <c>POST /v1/join-tokens</c>.</summary>
/// <param name="LifeSeconds">60 to 31,536,000 (365 days).</param>
/// <param name="Uses">How many machines may join with it; 1 to 1,000.</param>
public sealed record CreateJoinTokenRequest(NodeRole Role = NodeRole.Worker, int LifeSeconds = 3_600, int Uses = 1)
{
    /// <summary>Null: none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, string>? Labels { get; init; }

    /// <summary>The name of a node that is down. The machine takes its place, which revokes the key of the old machine.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string? Replaces { get; init; }
}
