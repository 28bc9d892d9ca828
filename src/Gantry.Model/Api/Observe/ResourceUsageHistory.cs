using System.Text.Json.Serialization;
using Gantry.Model.Ids;

namespace Gantry.Model.Api;

/// <summary>Resource usage over time. Kept in memory since the manager started, for at most 24 hours.</summary>
/// <param name="StepSeconds">Length of the steps: 10 for up to an hour, 60 for up to six hours, otherwise 300.</param>
/// <param name="Points">Oldest first. A step without data is left out; the last one may still be running.</param>
public sealed record ResourceUsageHistory(int StepSeconds, IReadOnlyList<ResourceUsagePoint> Points)
{
    /// <summary>For a service behind the ingress, in the same steps; otherwise null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<RequestPoint>? Requests { get; init; }
}

/// <summary>Mean usage during one step, exact to 0.1 %.</summary>
/// <param name="At">When the step began: a multiple of its length since 1970.</param>
/// <param name="CpuCores">Cores in use, for example 0.25.</param>
/// <param name="MemoryBytes">Without the file cache that the kernel would drop first.</param>
/// <param name="ReceivedBytesPerSecond">From the network.</param>
/// <param name="SentBytesPerSecond">To the network.</param>
/// <param name="ReadBytesPerSecond">From disks.</param>
/// <param name="WrittenBytesPerSecond">To disks.</param>
public sealed record ResourceUsagePoint(
    DateTimeOffset At,
    double CpuCores,
    long MemoryBytes,
    double ReceivedBytesPerSecond,
    double SentBytesPerSecond,
    double ReadBytesPerSecond,
    double WrittenBytesPerSecond
);

/// <summary>Resource usage of a service: the sum of its tasks.</summary>
/// <param name="Service">Its full name, for example <c>shop_web</c>.</param>
/// <param name="Tasks">How many of its tasks run.</param>
/// <param name="Latest">In the last ten seconds; null if nothing was reported.</param>
public sealed record ServiceResourceUsage(ServiceId Id, string Service, int Tasks, ResourceUsagePoint? Latest)
{
    /// <summary>The requests to the service through the ingress in the last minute; null if they are not known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public RequestPoint? Requests { get; init; }

    /// <summary>
    /// Cores in use in each five minutes of the last hour, oldest first; null where nothing was reported.
    /// </summary>
    public IReadOnlyList<double?> CpuLastHour
    {
        get;
        init => field = value ?? [];
    } = [];
}
