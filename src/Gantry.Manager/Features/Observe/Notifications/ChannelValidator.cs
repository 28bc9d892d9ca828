using System.Net.Mail;
using Gantry.Manager.Changes;
using Gantry.Manager.Features.Apps.Stacks;
using Gantry.Model.Api;
using Gantry.Model.Notifications;

namespace Gantry.Manager.Features.Observe.Notifications;

/// <summary>Checks the request for a notification channel. Pure.</summary>
internal static class ChannelValidator
{
    /// <returns>Null if it is valid.</returns>
    public static string? Validate(string name, AddChannelRequest request) =>
        ValidateNames(name, request) ?? ValidateUrl(request) ?? ValidateMail(request);

    private static string? ValidateNames(string name, AddChannelRequest request)
    {
        if (StackAdmissionChecks.ValidateName(name) is not null)
            return $"Invalid channel name '{name}': use at most 63 characters of a-z, 0-9, '_' and '-'.";
        if (!ChannelTarget.Types.Contains(request.Type))
            return $"The type must be one of {string.Join(", ", ChannelTarget.Types)}, but it is '{request.Type}'.";
        if (request is { Type: ChannelTarget.Heartbeat, Stacks.Count: > 0 })
            return "A heartbeat is for the whole cluster, and cannot be limited to stacks.";
        return (request.Stacks ?? [])
            .Select(s => StackAdmissionChecks.ValidateName(s ?? ""))
            .FirstOrDefault(p => p is not null)
            ?? LabelValidator.Validate("A notification channel", request.Labels);
    }

    // The message does not repeat the URL, which may contain a secret.
    private static string? ValidateUrl(AddChannelRequest request)
    {
        string[] schemes = request.Type == ChannelTarget.Mail ? ["smtp", "smtps"] : ["https", "http"];
        return
            Uri.TryCreate(request.Url, UriKind.Absolute, out var url)
            && url.Host.Length > 0
            && schemes.Contains(url.Scheme)
            ? null
            : $"The URL of a channel of type {request.Type} must begin with {schemes[0]}:// or {schemes[1]}://, and have a host.";
    }

    private static string? ValidateMail(AddChannelRequest request)
    {
        if (request.Type != ChannelTarget.Mail)
            return request is { From: null, To: null or [] }
                ? null
                : "Only a channel of type mail has 'from' and 'to'.";
        if (request is not { From: { } from, To: [_, ..] to })
            return "A channel of type mail needs a sender ('from') and at least one recipient ('to').";
        return to.Prepend(from)
            .Where(address => !MailAddress.TryCreate(address, out _))
            .Select(address => $"'{address}' is not a mail address.")
            .FirstOrDefault();
    }
}
