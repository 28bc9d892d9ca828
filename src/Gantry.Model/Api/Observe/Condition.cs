using System.Text.Json.Serialization;
using Gantry.Model.Conditions;
using Gantry.Model.Json;

namespace Gantry.Model.Api;

/// <summary>Something that is wrong with an object. An object has at most one of each type, and none if it is well.</summary>
/// <param name="Kind">What the subject is: one of the constants of this type.</param>
/// <param name="Subject">The name of the object; the full name of a service.</param>
/// <param name="Type">One of <see cref="ConditionType"/>.</param>
/// <param name="Reason">One of <see cref="ConditionReason"/>.</param>
/// <param name="Message">The cause, for display. It can quote the output of a health check.</param>
/// <param name="Fix">What to do next, usually with a command.</param>
public sealed record Condition(
    string Kind,
    string Subject,
    string Type,
    [property: Masked(QuotesContainer = true)] string Reason,
    [property: Masked(MaskRule.Message, QuotesContainer = true)] string Message,
    string Fix
)
{
    public const string OfCluster = "cluster";
    public const string OfManager = "manager";
    public const string OfNode = "node";
    public const string OfStack = "stack";
    public const string OfService = "service";
    public const string OfVolume = "volume";
    public const string OfResource = "resource";
    public const string OfCertificate = "certificate";
    public const string OfToken = "token";

    public ConditionStatus Status { get; init; }

    /// <summary>When it began; null if that is unknown.</summary>
    public DateTimeOffset? Since { get; init; }

    /// <summary>The stack that the object belongs to; null if there is none.</summary>
    public string? Stack { get; init; }

    /// <summary>The page of the web UI that has the details. Only in a status report; otherwise null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Page { get; init; }

    /// <summary>What the caller can do about it. Only in a status report; null if there is nothing.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public NextAction? Action { get; init; }
}

/// <summary>How certain a condition is.</summary>
[JsonConverter(typeof(TolerantEnumConverter<ConditionStatus>))]
public enum ConditionStatus
{
    Unrecognized = -1,

    True,

    /// <summary>A node does not report, so the object may or may not work.</summary>
    Unknown,
}
