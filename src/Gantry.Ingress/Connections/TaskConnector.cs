using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Gantry.Model.Threading;

namespace Gantry.Ingress.Connections;

/// <summary>Opens the connections of a <see cref="SocketsHttpHandler"/> to one task.</summary>
/// <param name="onConnected">Called for each connection that the task has accepted.</param>
/// <param name="retired">Cancelled when the task leaves its route.</param>
internal sealed class TaskConnector(
    TaskConnectionSettings settings,
    Action onConnected,
    TimeProvider time,
    CancellationToken retired
)
{
    private static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(10);

    private readonly X509ChainPolicy? _trust = CreateTrust(settings);

    public void Attach(SocketsHttpHandler handler)
    {
        handler.ConnectCallback = ConnectAsync;
        handler.PlaintextStreamFilter = static (context, _) => ValueTask.FromResult(TrackRequests(context));
    }

    // HTTP/2 itself tells the handler which requests the server has not processed.
    private static Stream TrackRequests(SocketsHttpPlaintextStreamFilterContext context)
    {
        var stream = context.PlaintextStream;
        if (context.NegotiatedHttpVersion.Major != 1)
            return stream;
        return new Http1RequestStream(stream, stream is TlsStream tls ? tls.Socket : (TaskSocketStream)stream);
    }

    private async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken ct)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        IDisposable opened = socket;
        try
        {
            // Keep-alive is needed because a node that loses power never closes its connections.
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 15);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, 5);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, 3);
            await RunAsync(settings.Timeout, token => socket.ConnectAsync(context.DnsEndPoint, token).AsTask(), ct);
            onConnected();
            var stream = new TaskSocketStream(socket, time, retired);
            if (settings.Tls is null)
                return stream;

            var tls = new TlsStream(stream);
            opened = tls;
            var options = CreateTlsOptions(isHttp2: context.InitialRequestMessage.Version.Major == 2);
            await RunAsync(HandshakeTimeout, token => tls.AuthenticateAsClientAsync(options, token), ct);
            return tls;
        }
        catch
        {
            opened.Dispose();
            throw;
        }
    }

    /// <exception cref="TimeoutException">The task did not answer in time.</exception>
    private async Task RunAsync(TimeSpan timeout, Func<CancellationToken, Task> step, CancellationToken ct) =>
        await TimeoutRunner.RunAsync(
            timeout,
            time,
            async token =>
            {
                await step(token);
                return true;
            },
            ct
        );

    private SslClientAuthenticationOptions CreateTlsOptions(bool isHttp2) =>
        new()
        {
            TargetHost = settings.Tls!.ServerName,
            ApplicationProtocols = [isHttp2 ? SslApplicationProtocol.Http2 : SslApplicationProtocol.Http11],
            CertificateChainPolicy = _trust?.Clone(),
            RemoteCertificateValidationCallback = settings.Tls.SkipsVerification
                ? static (_, certificate, _, _) => certificate is not null
                : null,
        };

    // A certificate of a container must not make the proxy send requests to the addresses in it.
    private static X509ChainPolicy? CreateTrust(TaskConnectionSettings settings)
    {
        if (settings.Tls is null)
            return null;
        var trust = new X509ChainPolicy
        {
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
        };
        if (settings.Tls.Ca is null)
            return trust;

        trust.TrustMode = X509ChainTrustMode.CustomRootTrust;
        trust.CustomTrustStore.ImportFromPem(settings.Tls.Ca);
        return trust;
    }

    private sealed class TlsStream(TaskSocketStream socket) : SslStream(socket)
    {
        public TaskSocketStream Socket => (TaskSocketStream)InnerStream;
    }
}
