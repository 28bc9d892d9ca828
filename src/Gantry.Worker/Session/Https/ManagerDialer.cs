using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Gantry.Host.Streams;
using Gantry.Model.Threading;

namespace Gantry.Worker.Session.Https;

/// <summary>Opens a node's HTTPS connections to managers.</summary>
/// <param name="time">The node's clock, for timeouts and for the validity of certificates.</param>
/// <param name="connect">Opens the stream below TLS; null for TCP.</param>
internal sealed class ManagerDialer(
    TimeProvider time,
    Func<DnsEndPoint, CancellationToken, ValueTask<Stream>>? connect = null
)
{
    private static readonly TimeSpan DialTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Connects as a node of the cluster.</summary>
    public ManagerConnection Connect(string address, NodeCredentials credentials) =>
        new(new Uri(address), CreateHandler(credentials), time);

    /// <param name="own">The node's certificate; null if it has none yet.</param>
    public ManagerConnection Connect(Uri manager, X509Certificate2Collection authorities, X509Certificate2? own) =>
        Connect(manager, ManagerCertificateValidator.CreateOptions(authorities, own, time));

    public ManagerConnection Connect(Uri manager, SslClientAuthenticationOptions tls) =>
        new(manager, CreateHandler(tls), time);

    /// <summary>Opens a connection as a node of the cluster, for the HTTP/1.1 requests of another program.</summary>
    public Task<Stream> OpenAsync(Uri manager, NodeCredentials credentials, CancellationToken ct) =>
        TimeoutRunner.RunAsync<Stream>(
            DialTimeout,
            time,
            async token =>
            {
                var endpoint = new DnsEndPoint(manager.IdnHost, manager.Port);
                var stream = new SslStream(await (connect ?? SocketDialer.ConnectTcpAsync)(endpoint, token));
                var tls = ManagerCertificateValidator.CreateOptions(
                    credentials.Authorities,
                    credentials.Certificate,
                    time
                );
                tls.TargetHost = endpoint.Host;
                try
                {
                    await stream.AuthenticateAsClientAsync(tls, token);
                    return stream;
                }
                catch
                {
                    await stream.DisposeAsync();
                    throw;
                }
            },
            ct
        );

    public SocketsHttpHandler CreateHandler(NodeCredentials credentials) =>
        CreateHandler(
            ManagerCertificateValidator.CreateOptions(credentials.Authorities, credentials.Certificate, time)
        );

    public SocketsHttpHandler CreateHandler(SslClientAuthenticationOptions tls) =>
        new()
        {
            UseProxy = false,
            UseCookies = false,
            AllowAutoRedirect = false,
            ActivityHeadersPropagator = null,
            ConnectTimeout = DialTimeout,
            SslOptions = tls,
            ConnectCallback = connect is null ? null : (context, ct) => connect(context.DnsEndPoint, ct),
        };
}
