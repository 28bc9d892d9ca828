namespace Gantry.Model.Notifications;

/// <summary>One message to one channel. It is also the body of a webhook.</summary>
/// <param name="Id">The same in every attempt, so that a receiver can ignore a repeated message.</param>
/// <param name="At">When the problem was noticed or had ended, however late the message arrives.</param>
/// <param name="IsResolved">True if the problem is over.</param>
/// <param name="Cluster">The name of the cluster, or its ID if it has none.</param>
public sealed record Notification(string Id, DateTimeOffset At, bool IsResolved, Alert Alert, string? Cluster = null);
