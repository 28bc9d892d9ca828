using System.Buffers;
using System.Buffers.Binary;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Gantry.Model.Ingress;
using Microsoft.AspNetCore.Connections;

namespace Gantry.Ingress.Hosting;

/// <summary>
/// The certificate by which a host proves to an ACME server that it belongs to this cluster (TLS-ALPN-01, RFC 8737).
/// Browsers never see it.
/// </summary>
internal sealed class TlsAlpnChallengeCertificate(AcmeChallenge challenge)
{
    private const string Identifier = "1.3.6.1.5.5.7.1.31";
    private const int HeaderBytes = 5;

    private static readonly SslApplicationProtocol Protocol = new("acme-tls/1");

    /// <summary>The time to wait for the ClientHello, equal to the timeout of a TLS handshake.</summary>
    private static readonly TimeSpan HelloTimeout = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan Lifetime = TimeSpan.FromDays(1);

    // Created lazily: each configuration has new certificates, and most are never requested.
    private readonly Lazy<SslStreamCertificateContext> _certificate = new(() =>
        SslStreamCertificateContext.Create(CreateCertificate(challenge), null, offline: true)
    );

    public SslServerAuthenticationOptions Options =>
        new() { ServerCertificateContext = _certificate.Value, ApplicationProtocols = [Protocol] };

    /// <summary>
    /// Peeks at the handshake to detect an ACME server: the certificate selection callback lacks this information.
    /// </summary>
    public static async Task DetectChallengeAsync(ConnectionContext connection)
    {
        using var timeoutCts = CancellationTokenSource.CreateLinkedTokenSource(connection.ConnectionClosed);
        timeoutCts.CancelAfter(HelloTimeout);
        try
        {
            while (!await HasReadAsync(connection, timeoutCts.Token))
            {
                // The rest is on its way.
            }
        }
        catch (Exception ex) when (ex is OperationCanceledException or IOException)
        {
            // The handshake will hit the same error and close the connection.
        }
    }

    public static bool IsRequestedBy(ConnectionContext connection) => connection.Items.ContainsKey(Protocol);

    private static async Task<bool> HasReadAsync(ConnectionContext connection, CancellationToken ct)
    {
        var read = await connection.Transport.Input.ReadAsync(ct);
        var isComplete = read.IsCompleted || IsComplete(read.Buffer);
        if (isComplete && read.Buffer.ToArray().AsSpan().IndexOf(Protocol.Protocol.Span) >= 0)
            connection.Items[Protocol] = true;

        // Consume nothing. Marking incomplete data as examined makes the next read wait for more bytes.
        connection.Transport.Input.AdvanceTo(read.Buffer.Start, isComplete ? read.Buffer.Start : read.Buffer.End);
        return isComplete;
    }

    // A record begins with its type, two bytes of version and its length.
    private static bool IsComplete(ReadOnlySequence<byte> buffer)
    {
        if (buffer.Length < HeaderBytes)
            return false;
        Span<byte> header = stackalloc byte[HeaderBytes];
        buffer.Slice(0, HeaderBytes).CopyTo(header);
        return buffer.Length >= HeaderBytes + BinaryPrimitives.ReadUInt16BigEndian(header[3..]);
    }

    private static X509Certificate2 CreateCertificate(AcmeChallenge challenge)
    {
        using var keyPair = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(challenge.TlsHost!);
        var request = new CertificateRequest("CN=acme", keyPair, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(names.Build());
        var answer = new System.Formats.Asn1.AsnWriter(System.Formats.Asn1.AsnEncodingRules.DER);
        answer.WriteOctetString(SHA256.HashData(Encoding.ASCII.GetBytes(challenge.Answer)));
        request.CertificateExtensions.Add(new X509Extension(Identifier, answer.Encode(), critical: true));
        var now = TimeProvider.System.GetUtcNow();
        return request.CreateSelfSigned(now - Lifetime, now + Lifetime);
    }
}
