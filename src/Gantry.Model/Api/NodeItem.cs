using System.Text.Json.Serialization;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Services;

namespace Gantry.Model.Api;

/// <param name="Held">Resources reserved by its tasks.</param>
/// <param name="IsCurrent">The node of the server that responded.</param>
public sealed record NodeItem(
    NodeId Id,
    string Name,
    NodeState State,
    NodeAvailability Availability,
    string Address,
    bool IsManager,
    bool IsCurrent,
    ReportedNodeProperties Facts,
    NodeResourceUsage Usage,
    ComputeResources Held,
    int Tasks,
    string? Problem,
    IReadOnlyDictionary<string, string> Labels,
    DateTimeOffset CreatedAt)
{
    /// <summary>Why requests from outside do not reach its ingress; null: no problem.</summary>
    public string? IngressProblem { get; init; }

    /// <summary>Cores in use in each five minutes of the last hour, oldest first; null where nothing was reported.</summary>
    public IReadOnlyList<double?> CpuLastHour { get; init => field = value ?? []; } = [];
}

/// <summary>Body of <c>POST /v1/nodes/{id}/update</c>. Null leaves a setting unchanged.</summary>
public sealed record NodeUpdateRequest(
    NodeAvailability? Availability = null,
    IReadOnlyDictionary<string, string>? LabelAdd = null,
    IReadOnlyList<string>? LabelRemove = null)
{
    /// <summary>Drains the node even if services stop because their volumes are on it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Force { get; init; }
}

/// <summary>
/// Something that still holds up the draining of a node: a task on it, or the slot of a task that left it and cannot be
/// placed elsewhere.
/// </summary>
/// <param name="IsGone">It has left the node, and waits to be placed elsewhere.</param>
/// <param name="HasNoPlace">No node fits it, or its replacement.</param>
/// <param name="Why">One sentence for people: what it is waiting for.</param>
public sealed record DrainBlockingTask(TaskId Id, string Task, string State, bool IsGone, bool HasNoPlace, string Why);

/// <summary>A join token as shown in lists: the token text is only returned when it is created.</summary>
/// <param name="IsOpen">Whether a machine can still join with it.</param>
public sealed record JoinTokenItem(
    JoinTokenId Id, NodeRole Role, int UsesLeft, DateTimeOffset CreatedAt, DateTimeOffset ExpiresAt, string CreatedBy, bool IsOpen);

/// <summary>Body of <c>POST /v1/join-tokens</c>.</summary>
/// <param name="LifeSeconds">60 to 31,536,000 (365 days).</param>
/// <param name="Uses">How many machines may join with it; 1 to 1,000.</param>
public sealed record CreateJoinTokenRequest(NodeRole Role = NodeRole.Worker, int LifeSeconds = 3_600, int Uses = 1);

/// <summary>A newly created join token: the only response that contains its text.</summary>
/// <param name="Text">The value for <c>gantry worker --token</c>.</param>
/// <param name="Managers">Values for <c>gantry worker --join</c>, which takes one of them.</param>
public sealed record NewJoinToken(JoinTokenItem Token, string Text, IReadOnlyList<string> Managers);
