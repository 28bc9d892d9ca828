using System.Text.Json.Serialization;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Services;

namespace Gantry.Model.Api;

/// <summary>A node as returned by the API.</summary>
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
    DateTimeOffset CreatedAt
)
{
    /// <summary>Why requests from outside do not reach its ingress; null: no problem.</summary>
    public string? IngressProblem { get; init; }

    /// <summary>
    /// Cores in use in each five minutes of the last hour, oldest first; null where nothing was reported.
    /// </summary>
    public IReadOnlyList<double?> CpuLastHour
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>The version of Gantry that it runs. Null until it has connected.</summary>
    public string? Version { get; init; }

    /// <summary>How many tasks may use each of its GPUs at the same time. Null: one.</summary>
    public int? GpuSharing { get; init; }

    /// <summary>What a change of the node puts at risk. Only in the response to that change.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Warnings { get; init; }

    /// <summary>What is wrong with it; empty if nothing is.</summary>
    public IReadOnlyList<Condition> Conditions
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Returns its state for people. For a ready node, that includes its availability.</summary>
    public string FormatState() =>
        (State, Availability) switch
        {
            (NodeState.Ready, NodeAvailability.Drain) => Tasks > 0 ? "draining" : "drained",
            (NodeState.Ready, NodeAvailability.Pause) => "paused",
            (NodeState.EngineDown, _) => "engine down",
            (NodeState.Unrecognized, _) => "unknown",
            _ => $"{State}".ToLowerInvariant(),
        };
}
