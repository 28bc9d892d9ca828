using Gantry.Model.Notifications;

namespace Gantry.Model.Api;

/// <summary>A notification channel as returned by the API.</summary>
/// <param name="Stacks">If not empty, it gets only the alerts that affect one of these stacks.</param>
/// <param name="Open">The alerts that it was told about, and that are not over.</param>
/// <param name="Queued">The number of messages that the receiver has not accepted yet.</param>
/// <param name="Problem">Why the last attempt failed; null if it succeeded.</param>
public sealed record ChannelItem(
    string Name,
    string Type,
    string Host,
    IReadOnlyList<string> Stacks,
    IReadOnlyList<Alert> Open,
    int Queued,
    string? Problem,
    IReadOnlyDictionary<string, string> Labels
)
{
    /// <summary>The secret that signs a webhook. It is returned only when the channel is added.</summary>
    public string? Secret { get; init; }
}
