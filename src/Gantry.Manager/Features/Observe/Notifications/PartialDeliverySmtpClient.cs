using MailKit.Net.Smtp;
using MimeKit;

namespace Gantry.Manager.Features.Observe.Notifications;

/// <summary>Sends a mail to the recipients that the server accepts. MailKit's own client gives up at the first refusal.</summary>
internal sealed class PartialDeliverySmtpClient : SmtpClient
{
    private readonly List<string> _refusals = [];

    /// <summary>The refused addresses, each with the response of the server; null if there are none.</summary>
    public string? Refusals => _refusals.Count > 0 ? string.Join(", ", _refusals) : null;

    protected override void OnRecipientNotAccepted(
        MimeMessage message,
        MailboxAddress mailbox,
        SmtpResponse response
    ) => _refusals.Add($"{mailbox.Address} ({response.Response})");

    protected override void OnNoRecipientsAccepted(MimeMessage message) =>
        throw new SmtpProtocolException($"It refused {Refusals}.");
}
