using System.Text.Json.Serialization;
using Gantry.Model.Json;
using Gantry.Model.NodeOperations;

namespace Gantry.Model.Api;

/// <summary>A node operation as returned by the API.</summary>
/// <param name="Batch">The ID of the first operation that the same request queued.</param>
/// <param name="Subject">What it belongs to, for example <c>swarm/edge</c>.</param>
/// <param name="Message">Why it failed, or what it waits for. Null if there is nothing to say.</param>
/// <param name="Failures">Failed attempts so far.</param>
/// <param name="IsRollback">It runs only if an operation that it depends on does not succeed.</param>
public sealed record NodeOperationItem(
    int Id,
    int Batch,
    NodeOperationType Type,
    string Subject,
    string? Node,
    NodeOperationState State,
    [property: Masked(MaskRule.Message, QuotesContainer = true)] string? Message,
    int Failures,
    IReadOnlyList<int> DependsOn,
    bool IsRollback,
    string? CreatedBy,
    DateTimeOffset QueuedAt,
    DateTimeOffset Deadline,
    DateTimeOffset? StartedAt,
    DateTimeOffset? EndedAt,
    [property: Masked(QuotesContainer = true)] IReadOnlyList<string> Output,
    TransferProgress? Progress = null
)
{
    /// <summary>The stack whose data it moves, backs up or restores; null for other operations.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Stack { get; init; }
}

/// <summary>Body of <c>POST /v1/nodes/{node}/reboot</c>.</summary>
/// <param name="Force">Reboots even if services stop meanwhile, because their volumes are on the node.</param>
public sealed record RebootRequest(bool Force = false);
