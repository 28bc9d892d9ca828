using System.Buffers;
using System.Buffers.Binary;
using System.Security.Authentication;
using Microsoft.AspNetCore.Connections;
using Yarp.ReverseProxy.Utilities.Tls;

namespace Gantry.Ingress.Hosting;

/// <summary>
/// What the first message of a TLS client says, and .NET does not tell the callback that selects the certificate
/// (findings/sslstream-hello-omits-tls13.sh).
/// </summary>
/// <param name="IsAcmeChallenge">Whether an ACME server asks for <see cref="TlsAlpnChallengeCertificate"/>.</param>
internal sealed record ClientHello(bool IsAcmeChallenge, bool OffersTls13)
{
    private const int HeaderBytes = 5;

    /// <summary>Equal to the timeout of a TLS handshake.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private static readonly ClientHello Unknown = new(IsAcmeChallenge: false, OffersTls13: false);

    public static ClientHello FromConnection(ConnectionContext connection) =>
        connection.Features.Get<ClientHello>() ?? Unknown;

    /// <summary>The middleware before the handshake. It reads the message without consuming it.</summary>
    public static async Task PeekAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        try
        {
            using var timeoutCts = new CancellationTokenSource(Timeout);
            connection.Features.Set(await ReadAsync(connection, timeoutCts.Token));
        }
        catch (Exception ex) when (ex is OperationCanceledException or IOException)
        {
            // Closes the connection.
            return;
        }

        await next(connection);
    }

    private static async Task<ClientHello> ReadAsync(ConnectionContext connection, CancellationToken ct)
    {
        var input = connection.Transport.Input;
        var read = await input.ReadAsync(ct);
        while (!read.IsCompleted && !IsComplete(read.Buffer))
        {
            // Marking the data as examined makes the next read wait for more.
            input.AdvanceTo(read.Buffer.Start, read.Buffer.End);
            read = await input.ReadAsync(ct);
        }

        var record = read.Buffer.ToArray();
        input.AdvanceTo(read.Buffer.Start);
        var frame = default(TlsFrameHelper.TlsFrameInfo);
        var isValid = TlsFrameHelper.TryGetFrameInfo(record, ref frame, TlsFrameHelper.ProcessingOptions.Versions);
        return new ClientHello(
            IsAcmeChallenge: record.AsSpan().IndexOf(TlsAlpnChallengeCertificate.Protocol.Protocol.Span) >= 0,
            OffersTls13: isValid && frame.SupportedVersions.HasFlag(SslProtocols.Tls13)
        );
    }

    // A record begins with its type, two bytes of version and its length. The handshake refuses other types.
    private static bool IsComplete(ReadOnlySequence<byte> buffer)
    {
        if (buffer.Length < HeaderBytes)
            return false;
        Span<byte> header = stackalloc byte[HeaderBytes];
        buffer.Slice(0, HeaderBytes).CopyTo(header);
        return header[0] != (byte)TlsContentType.Handshake
            || buffer.Length >= HeaderBytes + BinaryPrimitives.ReadUInt16BigEndian(header[3..]);
    }
}
