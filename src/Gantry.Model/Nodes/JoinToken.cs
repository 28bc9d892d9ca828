using System.Collections.ObjectModel;
using System.Text.Json.Serialization;
using Gantry.Model.Ids;

namespace Gantry.Model.Nodes;

/// <summary>
/// Allows machines to join the cluster. Only the hash of the token is stored; the token itself is with the user who
/// requested it.
/// </summary>
/// <param name="SecretHash">SHA-256 of the secret part.</param>
/// <param name="UsesLeft">How many machines may still join with it.</param>
public sealed record JoinToken(
    JoinTokenId Id,
    NodeRole Role,
    byte[] SecretHash,
    DateTimeOffset CreatedAt,
    DateTimeOffset ExpiresAt,
    int UsesLeft,
    string CreatedBy
)
{
    public IReadOnlyDictionary<string, string> Labels
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, string>.Empty;
    } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>The node whose place the machine takes; null if it becomes a new node.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public NodeId? Replaces { get; init; }

    public bool IsOpen(DateTimeOffset now) => UsesLeft > 0 && now < ExpiresAt;
}
