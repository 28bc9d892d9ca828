using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Store;

namespace Gantry.Manager.Features.Access.Audit;

/// <summary>Sends events in the format of RFC 5424: over UDP (RFC 5426), TCP (RFC 6587) or TLS (RFC 5425).</summary>
internal static class SyslogClient
{
    // source: RFC 5424, 6.2.1
    private const int AuditFacility = 13;
    private const int Warning = 4;
    private const int Notice = 5;

    /// <returns>The address with its port; null if it is not that of a syslog server.</returns>
    public static string? NormalizeAddress(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var uri)
        && uri
            is {
                Scheme: "udp" or "tcp" or "tls",
                Host.Length: > 0,
                Port: not 0,
                UserInfo: "",
                PathAndQuery: "/",
                Fragment: ""
            }
            ? $"{uri.Scheme}://{uri.Host}:{(uri.Port > 0 ? uri.Port : uri.Scheme == "tls" ? 6514 : 514)}"
            : null;

    /// <exception cref="System.Security.Cryptography.CryptographicException">A certificate is damaged.</exception>
    public static X509Certificate2Collection ParseCertificates(string pem)
    {
        X509Certificate2Collection certificates = [];
        certificates.ImportFromPem(pem);
        return certificates;
    }

    /// <exception cref="SocketException">The server cannot be reached.</exception>
    /// <exception cref="IOException">The connection broke.</exception>
    /// <exception cref="System.Security.Authentication.AuthenticationException">Its certificate is not trusted.</exception>
    public static async Task SendAsync(AuditForwarding to, IEnumerable<StoredEvent> events, CancellationToken ct)
    {
        var address = new Uri(to.Address);
        var isUdp = address.Scheme == "udp";
        using var socket = isUdp
            ? new Socket(SocketType.Dgram, ProtocolType.Udp)
            : new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(address.IdnHost, address.Port, ct);
        if (isUdp)
        {
            foreach (var stored in events)
                await socket.SendAsync(Format(stored), ct);
            return;
        }

        await using var connection = new NetworkStream(socket);
        await using var tls = address.Scheme == "tls" ? new SslStream(connection) : null;
        if (tls is not null)
            await tls.AuthenticateAsClientAsync(CreateTlsOptions(address.IdnHost, to.CaCertificate), ct);
        var stream = (Stream?)tls ?? connection;
        foreach (var message in events.Select(Format))
            await stream.WriteAsync((byte[])[.. Encoding.ASCII.GetBytes($"{message.Length} "), .. message], ct);

        // Syslog has no acknowledgement. A server that closes its side after ours, without a reset, has read everything.
        await (tls?.ShutdownAsync() ?? Task.CompletedTask);
        socket.Shutdown(SocketShutdown.Send);
        await stream.CopyToAsync(Stream.Null, ct);
    }

    private static SslClientAuthenticationOptions CreateTlsOptions(string host, string? ca)
    {
        if (ca is null)
            return new() { TargetHost = host };
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
        };
        policy.CustomTrustStore.AddRange(ParseCertificates(ca));
        return new() { TargetHost = host, CertificateChainPolicy = policy };
    }

    // The message is the event as JSON, in ASCII and on one line.
    private static byte[] Format(StoredEvent stored)
    {
        var priority = (8 * AuditFacility) + (stored.Event.IsRefusal() ? Warning : Notice);
        var json = JsonSerializer.Serialize(
            new EventItem($"{stored.Revision}", stored.Event),
            ApiJsonContext.Default.EventItem
        );
        return Encoding.UTF8.GetBytes(
            string.Create(
                CultureInfo.InvariantCulture,
                $"<{priority}>1 {stored.Event.At.UtcDateTime:yyyy-MM-ddTHH:mm:ss.fffZ} {Dns.GetHostName()} gantry - {stored.Event.Type} - {json}"
            )
        );
    }
}
