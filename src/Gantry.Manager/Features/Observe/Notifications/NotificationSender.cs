using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gantry.Manager.Crypto;
using Gantry.Model.Api;
using Gantry.Model.Notifications;
using MailKit.Net.Smtp;
using MailKit.Security;
using MimeKit;

namespace Gantry.Manager.Features.Observe.Notifications;

/// <summary>Makes one attempt to deliver a message, in the format of its channel.</summary>
internal sealed class NotificationSender(DataKeyCipher cipher, TimeProvider time)
{
    private const int SubmissionPort = 587;
    private const int SubmissionsPort = 465;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    /// <param name="message">Null for a heartbeat.</param>
    public async Task<DeliveryResult> SendAsync(
        NotificationChannel channel,
        Notification? message,
        CancellationToken ct
    )
    {
        using var timeoutCts = new CancellationTokenSource(Timeout, time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(ct, timeoutCts.Token);
        try
        {
            var target = JsonSerializer.Deserialize(
                cipher.Open(channel.SealedTarget),
                ApiJsonContext.Default.ChannelTarget
            )!;
            if (channel.Type != ChannelTarget.Mail || message is null)
                return await PostAsync(channel, target, message, linkedCts.Token);
            return await MailAsync(target, message, linkedCts.Token);
        }
        catch (Exception ex) when (!ct.IsCancellationRequested)
        {
            // Boundary: whatever went wrong, the message stays queued, and the user sees why.
            return new(
                IsAccepted: false,
                timeoutCts.IsCancellationRequested
                    ? $"{channel.Host} did not respond within {Timeout.TotalSeconds:0} s."
                    : $"Cannot send to {channel.Host}: {ex.GetBaseException().Message}"
            )
            {
                IsContentRefused =
                    ex
                        is SmtpCommandException
                        {
                            ErrorCode: SmtpErrorCode.MessageNotAccepted,
                            StatusCode: >= SmtpStatusCode.CommandUnrecognized
                        },
            };
        }
    }

    private static string FormatTitle(Notification message) =>
        $"{(message.IsResolved ? "Resolved: " : "")}{message.Alert.Title}{(message.Cluster is { } name ? $" (cluster {name})" : "")}";

    private static string FormatBody(Notification message) =>
        message.IsResolved
            ? $"The problem was over at {message.At:u}."
            : $"{message.Alert.Reason}\n{message.Alert.Fix}\nNoticed at {message.At:u}.";

    // A connection is not kept: messages are rare, and a receiver's address may change between them.
    private async Task<DeliveryResult> PostAsync(
        NotificationChannel channel,
        ChannelTarget target,
        Notification? message,
        CancellationToken ct
    )
    {
        var url = new Uri(target.Url);
        using var http = new HttpClient(new SocketsHttpHandler { AllowAutoRedirect = false });
        using var request = new HttpRequestMessage(HttpMethod.Post, url);
        request.Headers.UserAgent.ParseAdd("gantry");
        if (url.UserInfo.Length > 0)
            request.Headers.Authorization = new AuthenticationHeaderValue(
                "Basic",
                Convert.ToBase64String(Encoding.UTF8.GetBytes(Uri.UnescapeDataString(url.UserInfo)))
            );
        if (message is null || channel.Type == ChannelTarget.Heartbeat)
            request.Method = HttpMethod.Get;
        else if (channel.Type == ChannelTarget.Slack)
            WriteSlack(request, message);
        else if (channel.Type == ChannelTarget.Ntfy)
            WriteNtfy(request, message);
        else
            WriteWebhook(request, message, target.SigningKey ?? []);
        using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, ct);
        return response.IsSuccessStatusCode
            ? new(IsAccepted: true)
            : new(IsAccepted: false, $"{channel.Host} answered with status {(int)response.StatusCode}.")
            {
                IsContentRefused = (int)response.StatusCode is 400 or 413 or 422,
            };
    }

    // source: Standard Webhooks 1.0.0, "Signature scheme"
    private void WriteWebhook(HttpRequestMessage request, Notification message, byte[] key)
    {
        var json = JsonSerializer.Serialize(message, ApiJsonContext.Default.Notification);
        var timestamp = time.GetUtcNow().ToUnixTimeSeconds();
        var signature = HMACSHA256.HashData(key, Encoding.UTF8.GetBytes($"{message.Id}.{timestamp}.{json}"));
        request.Headers.Add("webhook-id", message.Id);
        request.Headers.Add("webhook-timestamp", $"{timestamp}");
        request.Headers.Add("webhook-signature", $"v1,{Convert.ToBase64String(signature)}");
        request.Content = new StringContent(json, Encoding.UTF8, "application/json");
    }

    // Unescaped, a reason could mention everyone in the channel. source: Slack, "Formatting message text"
    private static void WriteSlack(HttpRequestMessage request, Notification message)
    {
        var text = $"*{FormatTitle(message)}*\n{FormatBody(message)}"
            .Replace("&", "&amp;", StringComparison.Ordinal)
            .Replace("<", "&lt;", StringComparison.Ordinal)
            .Replace(">", "&gt;", StringComparison.Ordinal);
        var json = new JsonObject { ["text"] = text }.ToJsonString();
        request.Content = new StringContent(json, Encoding.UTF8, "application/json");
    }

    // source: ntfy, "Publishing"
    private static void WriteNtfy(HttpRequestMessage request, Notification message)
    {
        request.Headers.Add("Title", string.Concat(FormatTitle(message).Select(c => c is >= ' ' and <= '~' ? c : '?')));
        request.Headers.Add("X-Priority", message.IsResolved ? "default" : "high");
        request.Content = new StringContent(FormatBody(message));
    }

    private static async Task<DeliveryResult> MailAsync(
        ChannelTarget target,
        Notification message,
        CancellationToken ct
    )
    {
        var url = new Uri(target.Url);
        using var mail = new MimeMessage
        {
            Subject = $"[Gantry] {FormatTitle(message)}",
            Body = new TextPart("plain") { Text = FormatBody(message) },
            Date = message.At,
            MessageId = $"{message.Id}@gantry.internal",
        };
        mail.From.Add(MailboxAddress.Parse(target.From ?? ""));
        mail.To.AddRange((target.To ?? []).Select(address => MailboxAddress.Parse(address)));

        // A password is never sent in the clear. Private CAs rarely publish the revocation list that MailKit asks for.
        var login = url.UserInfo.Length > 0 ? url.UserInfo.Split(':', 2) : null;
        var (security, port) =
            url.Scheme == "smtps" ? (SecureSocketOptions.SslOnConnect, SubmissionsPort)
            : login is null ? (SecureSocketOptions.StartTlsWhenAvailable, SubmissionPort)
            : (SecureSocketOptions.StartTls, SubmissionPort);
        using var client = new PartialDeliverySmtpClient { CheckCertificateRevocation = false };
        await client.ConnectAsync(url.IdnHost, url.Port > 0 ? url.Port : port, security, ct);
        if (login is not null)
            await client.AuthenticateAsync(Uri.UnescapeDataString(login[0]), Uri.UnescapeDataString(login[^1]), ct);
        await client.SendAsync(mail, ct);
        await client.DisconnectAsync(quit: true, ct);
        return new(
            IsAccepted: true,
            client.Refusals is { } refused ? $"{url.Host} refused {refused}. It accepted the other recipients." : null
        );
    }
}
