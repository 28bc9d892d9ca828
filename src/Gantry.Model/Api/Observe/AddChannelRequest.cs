namespace Gantry.Model.Api;

/// <summary>Body of <c>PUT /v1/notifications/{channel}</c>.</summary>
/// <param name="Type">webhook, slack, ntfy, mail or heartbeat.</param>
/// <param name="Url">http or https; for mail, smtp or smtps. It is stored encrypted, and never returned.</param>
/// <param name="Stacks">Only send the alerts that affect these stacks.</param>
/// <param name="From">The sender of mail.</param>
/// <param name="To">The recipients of mail.</param>
public sealed record AddChannelRequest(
    string Type,
    string Url,
    IReadOnlyList<string>? Stacks = null,
    string? From = null,
    IReadOnlyList<string>? To = null,
    IReadOnlyDictionary<string, string>? Labels = null
);
