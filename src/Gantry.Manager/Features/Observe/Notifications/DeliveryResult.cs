namespace Gantry.Manager.Features.Observe.Notifications;

/// <summary>The result of one attempt to deliver a message.</summary>
/// <param name="IsAccepted">Whether it must not be sent again. A mail counts once any recipient is accepted.</param>
/// <param name="Problem">Contains no part of the URL but its host; null if there is none.</param>
internal sealed record DeliveryResult(bool IsAccepted, string? Problem = null)
{
    /// <summary>Whether the receiver objects to this message itself, and may accept others.</summary>
    public bool IsContentRefused { get; init; }
}
