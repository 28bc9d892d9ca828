using System.Collections.ObjectModel;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;

namespace Gantry.Model.Api;

/// <summary>A join token as shown in lists: the token text is only returned when it is created.</summary>
/// <param name="IsOpen">Whether a machine can still join with it.</param>
public sealed record JoinTokenItem(
    JoinTokenId Id,
    NodeRole Role,
    int UsesLeft,
    DateTimeOffset CreatedAt,
    DateTimeOffset ExpiresAt,
    string CreatedBy,
    bool IsOpen
)
{
    /// <summary>The node whose place the machine takes; null for a new node.</summary>
    public NodeId? Replaces { get; init; }

    public IReadOnlyDictionary<string, string> Labels
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, string>.Empty;
    } = ReadOnlyDictionary<string, string>.Empty;
}
