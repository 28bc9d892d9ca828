using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Gantry.Host.Streams;
using Gantry.Model.Managers;
using Gantry.Model.Threading;
using Gantry.Wire;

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

    /// <summary>Returns a dialer whose connections a follower passes on to the leader. TLS still ends at the leader.</summary>
    public ManagerDialer RelayThrough(string follower, NodeCredentials credentials) => new(time, async (_, ct) =>
        {
            var connection = Connect(follower, credentials);
            try
            {
                return await connection.OpenAsync(ManagerLinkProtocol.RelayPath, ct, closesConnection: true);
            }
            catch (Exception ex)
            {
                connection.Dispose();
                if (ex is WorkerConnectionException)
                    throw new IOException($"The relay through {follower} has failed: {ex.Message}");
                throw;
            }
        });

    /// <summary>Opens a stream to a manager's API port, without TLS.</summary>
    /// <exception cref="TimeoutException">The manager does not answer.</exception>
    public Task<Stream> DialAsync(Uri manager, CancellationToken ct) =>
        TimeoutRunner.RunAsync(
            DialTimeout,
            time,
            token =>
                (connect ?? SocketDialer.ConnectTcpAsync)(new DnsEndPoint(manager.IdnHost, manager.Port), token)
                    .AsTask(),
            ct
        );

    /// <summary>Opens a connection as a node of the cluster, for the HTTP/1.1 requests of another program.</summary>
    public Task<Stream> OpenAsync(Uri manager, NodeCredentials credentials, CancellationToken ct) =>
        TimeoutRunner.RunAsync<Stream>(
            DialTimeout,
            time,
            async token =>
            {
                var stream = new SslStream(await DialAsync(manager, token));
                var tls = ManagerCertificateValidator.CreateOptions(
                    credentials.Authorities,
                    credentials.Certificate,
                    time
                );
                tls.TargetHost = manager.IdnHost;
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
