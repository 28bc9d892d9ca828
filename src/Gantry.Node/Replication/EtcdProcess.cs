using System.ComponentModel;
using System.Diagnostics;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using Gantry.Host.Streams;
using Gantry.Model.Threading;
using Gantry.Nodes.Settings;
using Gantry.Nodes.Storage;
using Gantry.Store.Etcd;

namespace Gantry.Nodes.Replication;

/// <summary>Runs etcd as a child process.</summary>
/// <param name="launcher">
/// A program and its first arguments. Given the path of etcd and the ID of this process, it turns into an etcd that
/// the kernel kills together with this process.
/// </param>
internal sealed partial class EtcdProcess(string[] launcher, TimeProvider time) : IEtcdProgram
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Delays the start of a member that has moved, if nothing answers at its old address.</summary>
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(2);

    public string? FindBinary(ReplicationSettings settings, string dataDirectory) =>
        EtcdBinary.Find(settings, dataDirectory);

    public EtcdSettings GetClientSettings(ManagerFolder folder, TimeSpan timeout) =>
        EtcdSettings.FromSocket(folder.GetPath(ManagerFolder.SocketName), timeout);

    public async Task<bool> CanConnectAsync(Uri peer, CancellationToken ct)
    {
        try
        {
            await using var connection = await TimeoutRunner.RunAsync(
                ConnectTimeout,
                time,
                token => SocketDialer.ConnectTcpAsync(new DnsEndPoint(peer.IdnHost, peer.Port), token).AsTask(),
                ct
            );
            return true;
        }
        catch (Exception ex) when (ex is SocketException or TimeoutException)
        {
            return false;
        }
    }

    public async Task<string?> RunAsync(EtcdLaunch launch, CancellationToken ct)
    {
        // The leader would count what a clone confirms as stored by its original.
        if (!launch.IsIsolated && await RunsElsewhereAsync(launch, ct))
            return $"this member already runs at {launch.Membership.PeerUrl}";

        // The kernel kills etcd when the thread that has started it ends, so that cannot be a thread of the pool.
        return await Task.Factory.StartNew(
            () => Run(launch, ct),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
    }

    /// <summary>Whether an etcd at the member's recorded address presents a certificate of this very member.</summary>
    private async Task<bool> RunsElsewhereAsync(EtcdLaunch launch, CancellationToken ct)
    {
        var peer = new Uri(launch.Membership.PeerUrl);
        var result = await ProbeAsync(launch, peer, ct);

        // The original resets connections from the address of its clone until it knows that for a node's.
        if (result == ProbeResult.Refused && launch.RequestAdmissionAsync is { } request && await request(peer, ct))
            result = await ProbeAsync(launch, peer, ct);
        return result == ProbeResult.SameMember;
    }

    private async Task<ProbeResult> ProbeAsync(EtcdLaunch launch, Uri peer, CancellationToken ct)
    {
        var isSameMember = false;
        try
        {
            await TimeoutRunner.RunAsync(ProbeTimeout, time, ReadCertificateAsync, ct);
        }
        catch (SocketException ex) when (ex.SocketErrorCode == SocketError.ConnectionRefused)
        {
            return ProbeResult.Refused;
        }
        catch (Exception ex) when (ex is SocketException or IOException or AuthenticationException or TimeoutException)
        {
            // The handshake never succeeds. Only the certificate matters.
        }

        return isSameMember ? ProbeResult.SameMember : ProbeResult.Other;

        async Task<bool> ReadCertificateAsync(CancellationToken token)
        {
            await using var tls = new SslStream(
                await SocketDialer.ConnectTcpAsync(new DnsEndPoint(peer.IdnHost, peer.Port), token)
            );
            var options = new SslClientAuthenticationOptions
            {
                RemoteCertificateValidationCallback = (_, certificate, _, _) =>
                {
                    isSameMember =
                        certificate is X509Certificate2 presented && presented.MatchesHostname(launch.CertificateName);
                    return false;
                },
            };
            await tls.AuthenticateAsClientAsync(options, token);
            return isSameMember;
        }
    }

    private string? Run(EtcdLaunch launch, CancellationToken ct)
    {
        try
        {
            using var process = new Process { StartInfo = launch.Prepare(launcher, time.GetUtcNow()) };
            process.Start();

            // etcd has saved whatever it has confirmed, and a graceful stop can wait for seconds for absent members.
            using var kill = ct.Register(process.Kill);
            string? reason = null;
            while (process.StandardError.ReadLine() is { } line)
            {
                var fields = LogField().Matches(line);
                reason = fields.Count > 0 ? string.Join(": ", fields.Select(f => f.Groups[1].Value)) : reason ?? line;
            }

            process.WaitForExit();
            return process.ExitCode == 0 ? null : reason ?? $"exit code {process.ExitCode}";
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException or Win32Exception)
        {
            return ex.Message;
        }
    }

    [GeneratedRegex(
        """
            "(?:msg|error)":"((?:[^"\\]|\\.)*)"
            """
    )]
    private static partial Regex LogField();

    private enum ProbeResult
    {
        SameMember,
        Refused,
        Other,
    }
}
