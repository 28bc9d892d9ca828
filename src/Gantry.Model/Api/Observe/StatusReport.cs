using System.Text.Json.Serialization;
using Gantry.Model.Conditions;
using Gantry.Model.Stacks;

namespace Gantry.Model.Api;

/// <summary>What a user wants to know first about stacks.</summary>
/// <param name="Stacks">Each is followed by its previews.</param>
/// <param name="Conditions">What is wrong with these stacks, or with the cluster that they run on.</param>
public sealed record StatusReport(IReadOnlyList<StackStatus> Stacks, IReadOnlyList<Condition> Conditions)
{
    /// <summary>The protections that the cluster lacks. Empty for a caller who may see only some stacks.</summary>
    public IReadOnlyList<ClusterRisk> Risks
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>How many stacks match the query. With a limit, <see cref="Stacks"/> can have fewer.</summary>
    public int StackCount { get; init; }

    /// <summary>One sentence, such as <c>All is well: 3 stacks, 7 tasks, 1 node.</c></summary>
    public string Summary
    {
        get;
        init => field = value ?? "";
    } = "";

    /// <summary>The volumes that have files which no backup has.</summary>
    public IReadOnlyList<string> UnsavedVolumes
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>When the caller's own token expires, if that is soon; otherwise null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? TokenExpiresAt { get; init; }
}

/// <summary>One stack of a <see cref="StatusReport"/>.</summary>
/// <param name="State">See <see cref="StackItem"/>.</param>
/// <param name="LastRelease">Null if the stack has no revision yet.</param>
/// <param name="BackedUpAt">When the newest backup of one of its volumes began; null if there is none.</param>
/// <param name="VolumesWithoutBackup">The volumes that have files which no backup has.</param>
public sealed record StackStatus(
    string Stack,
    string State,
    IReadOnlyList<ServiceStatus> Services,
    StackRevisionItem? LastRelease,
    DateTimeOffset? BackedUpAt,
    IReadOnlyList<string> VolumesWithoutBackup
)
{
    /// <summary>The state for people: <see cref="State"/>, or <c>failing</c> if the requests to a service fail.</summary>
    public string DisplayState
    {
        get => field ?? State;
        init;
    }

    /// <summary>How many of its tasks are ready.</summary>
    public int InService { get; init; }

    /// <summary>How many tasks it should have.</summary>
    public int Wanted { get; init; }

    /// <summary>The requests to its services through the ingress in the last minute, without latencies; null if none are known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public RequestPoint? Requests { get; init; }

    /// <summary>Null unless the stack is a preview.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public StackPreview? Preview { get; init; }

    /// <summary>When the next backup of one of its volumes is due; null if none is scheduled.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DateTimeOffset? NextBackupAt { get; init; }

    /// <summary>The volumes and host folders that it writes to, and whose files no schedule saves. Null if there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? NotSaved { get; init; }
}

/// <summary>One service of a <see cref="StackStatus"/>. See <see cref="ServiceItem"/> for the members of the same names.</summary>
/// <param name="BuiltImage">The ID of its image if that was built or sent, and not pulled; otherwise null.</param>
public sealed record ServiceStatus(
    string Name,
    string State,
    int InService,
    int Wanted,
    string Image,
    string? BuiltImage,
    IReadOnlyList<string> Ports,
    IReadOnlyList<ServiceUrl> Urls
)
{
    /// <summary>The state for people: <see cref="State"/>, <c>down</c> if no task is ready, or <c>failing</c> if its requests fail.</summary>
    public string DisplayState
    {
        get => field ?? State;
        init;
    }

    /// <summary>When its volumes are backed up: a cron expression, or <c>off</c>. Null if it has none that it would save.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? BackupSchedule { get; init; }
}

/// <summary>Where the ingress serves a service.</summary>
/// <param name="Hostname">Null for every host.</param>
/// <param name="Path">Empty for every path.</param>
/// <param name="Certificate">
/// Null without TLS. Otherwise <c>valid</c>, <c>pending</c>, <c>failed</c>, <c>expired</c>, <c>staging</c>, or <c>internal</c>: of the
/// cluster's own CA.
/// </param>
public sealed record ServiceUrl(string? Hostname, string Path, string? Certificate)
{
    /// <summary>Whether the ingress answers with status 503, in place of the service.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsInMaintenance { get; init; }

    /// <param name="server">The host under which the reader reaches the cluster.</param>
    public string Format(string server) => $"{(Certificate is null ? "http" : "https")}://{Hostname ?? server}{Path}";
}
