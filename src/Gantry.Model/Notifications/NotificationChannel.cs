using System.Collections.ObjectModel;
using Gantry.Model.Secrets;

namespace Gantry.Model.Notifications;

/// <summary>A receiver of notifications, with what it has been told and what is still to be sent.</summary>
/// <param name="Type">One of <see cref="ChannelTarget.Types"/>.</param>
/// <param name="Host">The receiver's host, for display. The rest of a URL often is a secret.</param>
/// <param name="SealedTarget">The <see cref="ChannelTarget"/> as JSON, encrypted with the data key.</param>
public sealed record NotificationChannel(
    string Name,
    string Type,
    string Host,
    byte[] SealedTarget,
    DateTimeOffset CreatedAt
) : IEncryptedObject
{
    /// <summary>If not empty, it gets only the alerts that affect one of these stacks.</summary>
    public IReadOnlyList<string> Stacks
    {
        get;
        init => field = value ?? [];
    } = [];

    public IReadOnlyDictionary<string, string> Labels
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, string>.Empty;
    } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>The alerts for which a message was queued, and not yet one that they are over.</summary>
    public IReadOnlyList<Alert> Open
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>The messages that the receiver has not accepted yet, oldest first.</summary>
    public IReadOnlyList<Notification> Queue
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Why the last attempt failed, or which recipients were refused; otherwise null.</summary>
    public string? Problem { get; init; }

    /// <summary>Failed attempts in a row.</summary>
    public int Failures { get; init; }

    /// <summary>No further attempt before this time.</summary>
    public DateTimeOffset? RetryAt { get; init; }

    byte[] IEncryptedObject.Ciphertext => SealedTarget;

    string IEncryptedObject.Description => $"the address of notification channel {Name}";

    bool IEncryptedObject.IsNeededByTasks => false;

    IEncryptedObject IEncryptedObject.WithCiphertext(byte[] ciphertext, string fingerprint) =>
        this with
        {
            SealedTarget = ciphertext,
        };
}
