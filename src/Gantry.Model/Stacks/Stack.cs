using System.Collections.ObjectModel;
using System.Text.Json.Serialization;
using Gantry.Model.Json;
using Gantry.Model.Services;

namespace Gantry.Model.Stacks;

/// <summary>A deployed compose project: everything that one file set describes.</summary>
/// <param name="Name">At most 63 of <c>[a-z0-9_-]</c>, beginning with a letter or digit.</param>
/// <param name="Revision">The newest <see cref="StackRevision"/>: the desired state.</param>
/// <param name="AppliedRevision">The revision that services and networks were last derived from.</param>
public sealed record Stack(
    string Name,
    int Revision,
    int AppliedRevision,
    DateTimeOffset CreatedAt,
    DateTimeOffset UpdatedAt,
    string UpdatedBy
)
{
    /// <summary>The label with the stack's name on its containers, networks and volumes in the engine.</summary>
    public const string EngineLabel = "dev.gantry.stack";

    public IReadOnlyDictionary<string, string> Labels
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, string>.Empty;
    } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>
    /// The resources that the revision claims exclusively. No other stack may use them after the deploy.
    /// </summary>
    public IReadOnlyList<ExclusiveResourceClaim> Claims
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>
    /// The host privileges granted to the stack's containers by an authorized deployer, each as a
    /// <see cref="Privilege.Description"/>. Null if the stack was deployed by a version that did not record them.
    /// </summary>
    public IReadOnlyList<string>? GrantedAccess { get; init; }

    /// <summary>
    /// Volumes that its last deployer may use only because Gantry creates them and they refer to no other storage. A
    /// node that has another volume of such a name does not mount it. Null: deployed by an operator, or by an earlier
    /// version.
    /// </summary>
    public IReadOnlyList<string>? PlainVolumes { get; init; }

    /// <summary>
    /// Like <see cref="PlainVolumes"/>: networks that a node joins only while they are Gantry's bridges without
    /// options.
    /// </summary>
    public IReadOnlyList<string>? PlainNetworks { get; init; }

    /// <summary>The release that is under way or was rolled back; null otherwise. Written only by Reconcile.</summary>
    public StackRelease? Release { get; init; }

    /// <summary>
    /// The last revision whose services all ran when a deploy replaced it, however its own deployment had ended. Null:
    /// none is known. Written only by Reconcile.
    /// </summary>
    public int? LastWorkingRevision { get; init; }

    /// <summary>Why reconcile rounds leave the stack out; null if they do not. Written only by Reconcile.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ReconcileFailure? Failure { get; init; }

    /// <summary>Set by each deploy that changes the stack.</summary>
    public StackOrigin Origin { get; init; }

    /// <summary>What the newest revision waits for before it is applied; null if it waits for nothing.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public UpgradeBackup? UpgradeBackup { get; init; }

    /// <summary>Set while a recovery of the cluster has yet to bring back its data; otherwise null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public PendingRestore? PendingRestore { get; init; }

    /// <summary>Null unless it is the preview of a branch. It never changes, except for the domain.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public StackPreview? Preview { get; init; }

    /// <summary>Stopped by <c>stack stop</c>; a deploy starts it again.</summary>
    public bool IsStopped { get; init; }

    /// <summary>Together with <see cref="IsStopped"/>: other stacks may take its ports and routes.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsDown { get; init; }

    /// <summary>The services that stay stopped while the others run, until a deploy covers them. Null: none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? StoppedServices
    {
        get;
        init => field = value is [] ? null : value;
    }

    /// <summary>Being removed: the record is deleted after its last task.</summary>
    public bool IsRemoved { get; init; }

    /// <summary>Together with <see cref="IsRemoved"/>: its volumes are removed too.</summary>
    public bool RemovesVolumes { get; init; }

    /// <returns>Why no change may start it now, because a database would begin empty; null if it may.</returns>
    public string? FindRestoreObstacle() =>
        IsStopped && PendingRestore is { } pending
            ? $"Stack '{Name}' waits for its data. {pending.Problem ?? "It is being restored."} {pending.Fix ?? "See the progress: gantry operation ls"}"
            : null;

    /// <summary>Whether a service of this stack should have no tasks.</summary>
    public bool Stops(string service) => IsStopped || StoppedServices?.Contains(service) is true;
}

/// <summary>An unexpected error while a stack was reconciled.</summary>
public sealed record ReconcileFailure(
    [property: Masked(MaskRule.Message, QuotesContainer = true)] string Message,
    DateTimeOffset Since
);
