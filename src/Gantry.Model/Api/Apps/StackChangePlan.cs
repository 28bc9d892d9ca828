using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Api;

/// <summary>The effects of a change on a stack, computed by the same functions that carry it out.</summary>
public sealed record StackChangePlan(
    string Stack,
    int FromRevision,
    IReadOnlyList<PlannedServiceChange> Services,
    IReadOnlyList<PlannedResourceChange> Networks,
    IReadOnlyList<PlannedResourceChange> Volumes
)
{
    /// <summary>ETag of the stack that the plan is based on, for If-Match. Null: the stack did not exist.</summary>
    public string? FromTag { get; init; }

    /// <summary>The digests of the chunks that must be uploaded before the deploy; null if there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? MissingChunks { get; init; }

    /// <summary>The routes and published ports that nothing in the stack would serve any more; null if there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? RemovedEndpoints { get; init; }

    /// <summary>Whether the stored variables of the stack change, also those that no service uses.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool ChangesVariables { get; init; }

    /// <summary>The internal error because of which the effects are unknown; otherwise null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Problem { get; init; }

    public bool IsEmpty =>
        !ChangesVariables
        && Services.All(s => s.Kind == PlannedChangeType.None)
        && Networks.All(n => n.Kind == PlannedChangeType.None)
        && Volumes.All(v => v.Kind == PlannedChangeType.None);
}

/// <summary>How a plan changes an object.</summary>
[JsonConverter(typeof(TolerantEnumConverter<PlannedChangeType>))]
public enum PlannedChangeType
{
    Unrecognized = -1,
    None,
    Create,

    /// <summary>New containers replace the old ones.</summary>
    Replace,

    /// <summary>Changed in place: no container is restarted.</summary>
    Update,
    Remove,
}

/// <summary>The planned change to a resource such as a network or volume.</summary>
/// <param name="Note">User-facing text, for example that an existing foreign volume of that name is used.</param>
public sealed record PlannedResourceChange(string Name, PlannedChangeType Kind, string? Note = null)
{
    /// <summary>
    /// For a volume: the nodes between whose copies a user must choose before the deploy. Otherwise empty.
    /// </summary>
    public IReadOnlyList<string> Candidates
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Describes the copies of the <see cref="Candidates"/>, for display; null if there is no more to say than the note.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Copies { get; init; }
}

/// <summary>The planned change to a service and its tasks.</summary>
/// <param name="Reasons">What differs, for example <c>image: nginx:1 → nginx:2</c>.</param>
public sealed record PlannedServiceChange(
    string Service,
    PlannedChangeType Kind,
    IReadOnlyList<string> Reasons,
    IReadOnlyList<PlannedTaskChange> Tasks
)
{
    /// <summary>Null if all nodes have the image, or if its size is unknown because no node has it.</summary>
    public ImageMissingOnNodes? MissingImage { get; init; }
}

/// <summary>An image that nodes must get before their new tasks start.</summary>
/// <param name="Bytes">Size on disk. Layers that a node has are not sent again.</param>
/// <param name="Nodes">Names of the nodes that lack it.</param>
public sealed record ImageMissingOnNodes(string Image, long Bytes, IReadOnlyList<string> Nodes);

/// <summary>The planned change to one slot of a service.</summary>
/// <param name="Node">Where it will run; null when no node fits or the task is removed.</param>
/// <param name="FromNode">Where its predecessor runs; null when there is none.</param>
/// <param name="Blocked">Why no node fits, per node with numbers; null when one does.</param>
public sealed record PlannedTaskChange(
    int Slot,
    PlannedChangeType Kind,
    string? Node,
    string? FromNode,
    [property: Masked(QuotesContainer = true)] string? Blocked = null
);
