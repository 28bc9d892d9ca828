using System.Text.Json.Serialization;
using Gantry.Model.Ids;
using Gantry.Model.Json;

namespace Gantry.Model.Events;

/// <summary>Something that happened, for users and for tools that watch. Immutable once written.</summary>
/// <param name="Type">Noun and verb, for example <c>task.failed</c>: see <see cref="EventType"/>.</param>
public sealed record ClusterEvent(
    DateTimeOffset At,
    string Type,
    [property: Masked(MaskRule.Message, QuotesContainer = true)] string Message
)
{
    public string? Stack { get; init; }

    public string? Service { get; init; }

    public TaskId? TaskId { get; init; }

    public NodeId? NodeId { get; init; }

    /// <summary>Who requested it; null when Gantry acted on its own.</summary>
    public string? Actor { get; init; }

    /// <summary>The IP address of the requester; <c>local</c> for the server's socket.</summary>
    public string? Address { get; init; }

    /// <summary>The name of the token or access key with which a program acted for <see cref="Actor"/>; otherwise null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Token { get; init; }

    /// <summary>The deployment that the change has begun; null if there is none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DeploymentId? DeploymentId { get; init; }

    /// <summary>What has changed, one line for each setting, without values that may be secrets. Null: the message says all.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    [Masked(MaskRule.Change)]
    public IReadOnlyList<string>? Difference { get; init; }

    /// <summary>
    /// Whether it belongs to the audit log: a user did it, or a request was refused. The outcome of a deployment does not,
    /// although it names the user, and its reason can quote a container.
    /// </summary>
    public bool IsAudited() =>
        IsRefusal()
        || (
            Actor is not null && Type is not ("deployment.succeeded" or "deployment.failed" or "deployment.superseded")
        );

    public bool IsRefusal() => Type is EventType.RequestRefused or EventType.NodeRefused;
}
