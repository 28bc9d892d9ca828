using System.Text.Json.Serialization;
using Gantry.Model.Ids;
using Gantry.Model.Json;

namespace Gantry.Model.Deployments;

/// <summary>The record of one change: who requested it, its progress, and why it failed.</summary>
/// <param name="Service">The one service that it changes; null for the whole stack.</param>
/// <param name="FromRevision">Stack revision before it; 0 for the first.</param>
public sealed record Deployment(
    DeploymentId Id,
    string Stack,
    string? Service,
    DeploymentTrigger Kind,
    int FromRevision,
    int ToRevision,
    DeploymentState State,
    string CreatedBy,
    DateTimeOffset CreatedAt
)
{
    /// <summary>How many <see cref="Tasks"/> are recorded.</summary>
    public const int MaxTasks = 500;

    public IReadOnlyList<ServiceDeploymentProgress> Services
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>All that is left to do waits for a user: <see cref="ServiceDeploymentProgress.NeedsUser"/>.</summary>
    public bool NeedsUser =>
        State == DeploymentState.Running
        && Services.Any(s => s.NeedsUser)
        && Services.All(s => s.NeedsUser || s.State != DeploymentState.Running);

    /// <summary>The message given by the user who requested it; null when there was none.</summary>
    [Masked(MaskRule.Message, QuotesContainer = true)]
    public string? Message { get; init; }

    /// <summary>The hash of the git commit that it deploys; null if the files came from a client.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Commit { get; init; }

    /// <summary>The full name of the job that has built the images of that commit, for its log; null if none was needed.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? BuildJob { get; init; }

    /// <summary>The W3C trace context of the request that started it; null unless traces are exported.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? TraceParent { get; init; }

    /// <summary>Why it failed or was superseded; null otherwise.</summary>
    [Masked(QuotesContainer = true)]
    public string? Reason { get; init; }

    /// <summary>The service whose problem is the <see cref="Reason"/> of the failure; null if there is none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? FailedService { get; init; }

    /// <summary>
    /// Since when all new versions serve, if they are watched afterwards: a failure may still roll them back while the
    /// deployment runs. Null before that, after a setback, and if nothing had to be watched.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? LiveAt { get; init; }

    public DateTimeOffset? FinishedAt { get; init; }

    /// <summary>
    /// Overrides by <c>scale</c> and <c>update</c> that this deploy replaced with the file's values, for display.
    /// </summary>
    public IReadOnlyList<string> ReplacedOverrides
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>The actions currently available to a user; empty once the deployment has finished.</summary>
    public IReadOnlyList<RolloutAction> AllowedActions
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>
    /// The outcomes of the first 500 tasks that the deployment created, as of its end. Empty while it runs.
    /// </summary>
    public IReadOnlyList<TaskOutcome> Tasks
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>How its tasks failed: the first 100.</summary>
    public IReadOnlyList<TaskFailure> Failures
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Settings of its tasks that engines accepted but ignore, for display.</summary>
    public IReadOnlyList<string> EngineWarnings
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>After a failure: the services that were not rolled back. Empty otherwise.</summary>
    public IReadOnlyList<KeptChange> KeptChanges
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>
    /// The number of replicas that <see cref="DeploymentTrigger.Scale"/> asked for: a stopped service runs none of
    /// them.
    /// </summary>
    public int? Replicas { get; init; }

    /// <summary>Whether all that is left of it is the watch after <see cref="LiveAt"/>.</summary>
    public bool IsWatched() => State == DeploymentState.Running && LiveAt is not null;

    /// <summary>Returns its state for people.</summary>
    public string FormatState() => IsWatched() ? "watching" : State.Format();

    /// <summary>Returns the message, after the short hash of its commit; null if there is neither.</summary>
    public string? FormatMessage() => Commit is null ? Message : $"{Sources.GitCommit.Shorten(Commit)} {Message}";
}

/// <summary>A service that a failed deployment leaves at its new version, or leaves removed.</summary>
public sealed record KeptChange(string Service)
{
    /// <summary>The deployment has removed the service.</summary>
    public bool IsRemoved { get; init; }

    /// <summary>Why it did not go back with the stack, for display. Null when the stack was not rolled back.</summary>
    [Masked(QuotesContainer = true)]
    public string? Reason { get; init; }

    /// <summary>Returns a sentence for people that follows the name of the service.</summary>
    public string Describe() =>
        $"{(IsRemoved ? "stays removed" : "stays at the new version")}{(Reason is null ? "" : $": {Reason}")}.";
}

/// <summary>
/// The outcome of one task of a deployment. If it failed, <see cref="Deployment.Failures"/> says how.
/// </summary>
/// <param name="Task">Its name, for example <c>shop_web.1</c>.</param>
/// <param name="Node">Null if it never had one.</param>
/// <param name="State">
/// As <c>gantry ps</c> shows it, for example <c>running</c>, <c>failed</c> or <c>shutdown</c>.
/// </param>
/// <param name="ReadyAfterSeconds">From its creation until it was in service; null if it never was.</param>
public sealed record TaskOutcome(TaskId TaskId, string Task, string? Node, string State, double? ReadyAfterSeconds);

/// <summary>How one task of a deployment failed.</summary>
/// <param name="Task">Its name, for example <c>shop_web.1</c>.</param>
/// <param name="Node">Null if it never had one.</param>
/// <param name="Reason">User-facing text.</param>
public sealed record TaskFailure(
    TaskId TaskId,
    string Task,
    string? Node,
    TaskFailurePhase Phase,
    [property: Masked(QuotesContainer = true)] string Reason
)
{
    /// <summary>Null when it did not run, or still does.</summary>
    public int? ExitCode { get; init; }

    public bool OomKilled { get; init; }

    /// <summary>Output of its last failing health check; null when it has none.</summary>
    [Masked(QuotesContainer = true)]
    public string? HealthOutput { get; init; }

    /// <inheritdoc cref="Tasks.ObservedTaskStatus.LastOutput"/>
    [Masked(QuotesContainer = true)]
    public string? Output { get; init; }
}

/// <summary>What a task was doing when it failed.</summary>
[JsonConverter(typeof(TolerantEnumConverter<TaskFailurePhase>))]
public enum TaskFailurePhase
{
    Unrecognized = -1,

    /// <summary>Getting the image, networks and volumes, and creating the container.</summary>
    Prepare,
    Start,
    HealthCheck,
    Run,
}
