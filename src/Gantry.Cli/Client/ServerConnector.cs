using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Gantry.Cli.Output;
using Gantry.Host.Streams;
using Gantry.Model.Threading;

namespace Gantry.Cli.Client;

/// <summary>Connects to a server: over a unix socket, or over TLS that trusts only the context's CA.</summary>
internal sealed class ServerConnector(ApiClientConfiguration target, TimeProvider time)
{
    private const string AddressHint =
        "Check that the address is correct, that gantry server is running there, and that no firewall blocks the connection.";

    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan NextAddressDelay = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// Whether another manager can continue the request. A machine that stops responding is then given up after five
    /// seconds instead of two minutes.
    /// </summary>
    public bool CanFailOver { get; init; }

    /// <summary>
    /// Connects to the first address that responds, and returns the connection and the address. The next address is
    /// tried as soon as one fails or takes longer than 200 ms.
    /// </summary>
    /// <exception cref="CliException">No address responded; the message gives the reason for each.</exception>
    public async Task<(ApiAddress Address, Stream Stream)> OpenAsync(CancellationToken ct)
    {
        if (target.Addresses is [var only])
            return (only, await OpenAsync(only, ct));

        using var raceCts = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var attempts = await RaceAsync(raceCts.Token);
        var winner = attempts.Find(a => a.IsCompletedSuccessfully);
        await raceCts.CancelAsync();
        var failures = new List<CliException>();
        foreach (var attempt in attempts.Where(a => a != winner))
        {
            try
            {
                await (await attempt).DisposeAsync();
            }
            catch (CliException ex)
            {
                failures.Add(ex);
            }
            catch (OperationCanceledException) when (winner is not null)
            {
                // Another address was faster.
            }
        }

        if (winner is not null)
            return (target.Addresses[attempts.IndexOf(winner)], await winner);
        throw new CliException(
            ExitCode.Unreachable,
            $"None of the servers of {target} responded: {string.Join(" ", failures.Select(f => f.Message))}",
            "Start a server with gantry server, or select another with --host or --context."
        );
    }

    /// <summary>Asks a server that is not trusted yet for its cluster's CA. Nothing is sent to it.</summary>
    /// <returns>The CA certificate, in PEM format. Use it only after the user has confirmed its fingerprint.</returns>
    /// <exception cref="CliException">The server is unreachable, or is not a Gantry server.</exception>
    public async Task<string> ReadAuthorityAsync(ApiAddress.Https address, CancellationToken ct) =>
        (await FindAuthorityAsync(address, ct))?.Pem
        ?? throw new CliException(ExitCode.Unreachable, $"{address} is not a Gantry server.", AddressHint);

    /// <returns>Null if the server's certificate is not from the CA of a cluster.</returns>
    private async Task<PresentedAuthority?> FindAuthorityAsync(ApiAddress.Https address, CancellationToken ct)
    {
        var options = new SslClientAuthenticationOptions
        {
            TargetHost = address.Host,

            // The certificate cannot be verified yet: the user or the token recognizes its CA.
            RemoteCertificateValidationCallback = (_, certificate, _, _) => certificate is not null,
        };
        try
        {
            return await TimeoutRunner.RunAsync(
                ConnectTimeout,
                time,
                async token =>
                {
                    await using var tls = await OpenTlsAsync(address, options, token);
                    return tls.RemoteCertificate is X509Certificate2 server
                        ? await CaReplacementDetector.FindAsync(
                            tls,
                            address.Authority,
                            server,
                            target.Trust?.TokenId,
                            token
                        )
                        : null;
                },
                ct
            );
        }
        catch (SocketException ex)
        {
            throw CreateUnreachableError(address, ex);
        }
        catch (Exception ex) when (ex is AuthenticationException or IOException or TimeoutException)
        {
            throw new CliException(
                ExitCode.Unreachable,
                $"Cannot open a TLS connection to {address}: {ex.Message}",
                AddressHint,
                ex
            );
        }
    }

    // A server with a public certificate presents no CA, and is verified with the machine's roots.
    private async Task EstablishTrustAsync(ApiAddress.Https address, TokenTrust trust, CancellationToken ct)
    {
        if (await FindAuthorityAsync(address, ct) is { } presented && !trust.TryAccept(presented))
            throw new CliException(
                ExitCode.Unreachable,
                $"{address} has another CA than the token names, and does not know the token. The token was not sent.",
                "It belongs to another cluster, or is no longer valid. Create a new one with: gantry token create"
            );
    }

    /// <returns>The attempts in the order of the addresses, once one has succeeded or all have failed.</returns>
    private async Task<List<Task<Stream>>> RaceAsync(CancellationToken ct)
    {
        List<Task<Stream>> attempts = [];
        List<Task> pending = [];
        while (!attempts.Exists(a => a.IsCompletedSuccessfully))
        {
            if (attempts.Count < target.Addresses.Count)
            {
                attempts.Add(OpenAsync(target.Addresses[attempts.Count], ct));
                pending.Add(attempts[^1]);
            }

            if (pending.Count == 0)
                break;
            var first = Task.WhenAny(pending);
            if (
                !first.IsCompleted
                && attempts.Count < target.Addresses.Count
                && await Task.WhenAny(first, Task.Delay(NextAddressDelay, time, ct)) != first
            )
                continue;
            pending.Remove(await first);
        }

        return attempts;
    }

    private async Task<Stream> OpenAsync(ApiAddress address, CancellationToken ct)
    {
        // The most common failure: report it without the cost of a socket exception.
        if (address is ApiAddress.UnixSocketAddress local && !File.Exists(local.Path))
            throw CreateNoServerError(local);
        try
        {
            return address switch
            {
                ApiAddress.UnixSocketAddress socket => await OpenSocketAsync(socket, ct),
                ApiAddress.Https https => await OpenAndFollowAsync(https, ct),
                _ => throw new InvalidOperationException($"Unsupported type of address: {address}."),
            };
        }
        catch (SocketException ex)
        {
            throw CreateUnreachableError(address, ex);
        }
        catch (AuthenticationException ex)
        {
            throw new CliException(
                ExitCode.Unreachable,
                $"The certificate of {address} is not trusted: {ex.Message}",
                ex.Message.Contains(nameof(SslPolicyErrors.RemoteCertificateNameMismatch), StringComparison.Ordinal)
                    ? "Use the address that the server advertises, or start the server with this one in --tls-san."
                    : $"Log in with 'gantry login {address}'. For a script, set only GANTRY_TOKEN, to the result of 'gantry token create'.",
                ex
            );
        }
        catch (IOException ex)
        {
            throw new CliException(
                ExitCode.Unreachable,
                $"{address} closed the connection: {ex.Message}",
                "Check that a Gantry server is running at this address. Its API uses TLS, normally on port 4000.",
                ex
            );
        }
    }

    // No timeout needed: the kernel answers at once, whether anybody listens or not.
    private static async Task<Stream> OpenSocketAsync(ApiAddress.UnixSocketAddress address, CancellationToken ct)
    {
        try
        {
            return await SocketDialer.ConnectUnixAsync(address.Path, ct);
        }
        catch (ArgumentOutOfRangeException ex)
        {
            throw CliException.CreateUsageError(
                $"The socket path {address.Path} is too long: {ex.Message}",
                "Start the server with a shorter --socket."
            );
        }
    }

    private async Task<Stream> OpenAndFollowAsync(ApiAddress.Https address, CancellationToken ct)
    {
        if (target is { CertificateAuthority: null, Trust: { Authority: null } trust })
            await EstablishTrustAsync(address, trust, ct);
        var tls = await OpenTlsInTimeAsync(address, ct);
        if (
            target is { KeepAuthority: { } save, CertificateAuthority: { } known }
            && tls.RemoteCertificate is X509Certificate2 server
            && CaReplacementDetector.IsOfAnother(server, known)
        )
            await FollowAsync(address, server, save, ct);
        return tls;
    }

    // A failure here does not affect the command: the server vouches for its CA until that is replaced again.
    private async Task FollowAsync(
        ApiAddress.Https address,
        X509Certificate2 server,
        Action<string> save,
        CancellationToken ct
    )
    {
        try
        {
            await using var other = await OpenTlsInTimeAsync(address, ct);
            if (await CaReplacementDetector.FindAsync(other, address.Authority, server, token: null, ct) is { } next)
                save(next.Pem);
        }
        catch (Exception ex) when (ex is CliException or IOException or SocketException or AuthenticationException)
        {
            // The context file cannot be written, or the additional connection failed.
        }
    }

    private async Task<SslStream> OpenTlsInTimeAsync(ApiAddress.Https address, CancellationToken ct)
    {
        try
        {
            return await TimeoutRunner.RunAsync(
                ConnectTimeout,
                time,
                token => OpenTlsAsync(address, CreateTlsOptions(address), token),
                ct
            );
        }
        catch (TimeoutException)
        {
            throw new CliException(
                ExitCode.Unreachable,
                $"{address} did not respond within {ConnectTimeout.TotalSeconds:0} s.",
                AddressHint
            );
        }
    }

    private async Task<SslStream> OpenTlsAsync(
        ApiAddress.Https address,
        SslClientAuthenticationOptions options,
        CancellationToken ct
    )
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        SslStream? tls = null;
        try
        {
            // A name lookup cannot be cancelled, and must not delay the connection to another manager.
            await socket.ConnectAsync(new DnsEndPoint(address.Host, address.Port), ct).AsTask().WaitAsync(ct);
            EnableKeepAlive(socket);
            tls = new SslStream(new NetworkStream(socket, ownsSocket: true));
            await tls.AuthenticateAsClientAsync(options, ct);
            return tls;
        }
        catch
        {
            if (tls is not null)
                await tls.DisposeAsync();
            socket.Dispose();
            throw;
        }
    }

    // A machine that loses power does not close its connections.
    private void EnableKeepAlive(Socket socket)
    {
        const int probes = 4;
        const int tcpUserTimeout = 18;
        var seconds = CanFailOver ? 1 : 24;
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, seconds);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, seconds);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, probes);

        // The kernel sends no probes while a part of the request is unacknowledged.
        if (CanFailOver && OperatingSystem.IsLinux())
            socket.SetRawSocketOption(
                (int)SocketOptionLevel.Tcp,
                tcpUserTimeout,
                BitConverter.GetBytes((probes + 1) * seconds * 1000)
            );
    }

    private SslClientAuthenticationOptions CreateTlsOptions(ApiAddress.Https address)
    {
        var options = new SslClientAuthenticationOptions
        {
            TargetHost = address.Host,
            ApplicationProtocols = [SslApplicationProtocol.Http11],
            CertificateRevocationCheckMode = X509RevocationMode.NoCheck,
        };
        if ((target.CertificateAuthority ?? target.Trust?.Authority) is not { } pem)
            return options;

        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
        };
        policy.CustomTrustStore.ImportFromPem(pem);
        options.CertificateChainPolicy = policy;
        return options;
    }

    private static CliException CreateNoServerError(
        ApiAddress.UnixSocketAddress address,
        SocketException? cause = null
    ) =>
        new(
            ExitCode.Unreachable,
            $"No server is listening at {address}.",
            "Use gantry cluster init root@HOST to set up a server, gantry login or the whole GANTRY_TOKEN to reach one, or gantry server to start one here.",
            cause
        );

    private static CliException CreateUnreachableError(ApiAddress address, SocketException e) =>
        (address, e.SocketErrorCode) switch
        {
            (ApiAddress.UnixSocketAddress socket, SocketError.AccessDenied) => new CliException(
                ExitCode.Unreachable,
                $"Permission denied while opening {socket.Path}.",
                "Join the group that owns the socket (usually gantry), or run as root.",
                e
            ),
            (ApiAddress.UnixSocketAddress socket, SocketError.ConnectionRefused) => new CliException(
                ExitCode.Unreachable,
                $"No server is listening at {address}: the socket file is left over from a server that has stopped.",
                "Start the server again with: gantry server",
                e
            ),
            (ApiAddress.UnixSocketAddress socket, _) => CreateNoServerError(socket, e),
            _ => new CliException(ExitCode.Unreachable, $"Cannot reach {address}: {e.Message}.", AddressHint, e),
        };
}
