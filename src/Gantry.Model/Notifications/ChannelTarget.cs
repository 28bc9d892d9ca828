namespace Gantry.Model.Notifications;

/// <summary>Where the messages of a channel go.</summary>
/// <param name="Url">May contain a user name and a password.</param>
public sealed record ChannelTarget(string Url)
{
    public const string Webhook = "webhook";
    public const string Slack = "slack";
    public const string Ntfy = "ntfy";
    public const string Mail = "mail";
    public const string Heartbeat = "heartbeat";

    public static IReadOnlyList<string> Types => [Webhook, Slack, Ntfy, Mail, Heartbeat];

    /// <summary>The key that signs a webhook.</summary>
    public byte[]? SigningKey { get; init; }

    /// <summary>The sender of mail.</summary>
    public string? From { get; init; }

    /// <summary>The recipients of mail.</summary>
    public IReadOnlyList<string>? To { get; init; }
}
