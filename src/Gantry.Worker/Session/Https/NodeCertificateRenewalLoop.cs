using Gantry.Wire;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gantry.Worker.Session.Https;

/// <summary>
/// Renews the node's certificate after two thirds of its lifetime, and at once when the manager reports that the
/// cluster's CA was replaced. Needs no restart and does not end the session.
/// </summary>
internal sealed partial class NodeCertificateRenewalLoop(
    HttpsManagerClient managerClient,
    TimeProvider time,
    ILogger<NodeCertificateRenewalLoop> log
) : BackgroundService
{
    // The clock may be set, which a timer does not notice, so check it regularly.
    private static readonly TimeSpan PollInterval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan MinRenewalInterval = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Short enough for a CA rotation that waits for this node, and long enough not to retry at every heartbeat.
    /// </summary>
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(5);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var minWait = TimeSpan.Zero;
        while (true)
        {
            var behind = managerClient.WaitForCaChangeAsync();
            var (credentials, now) = (managerClient.Credentials, time.GetUtcNow());
            var due = credentials.IsValidAt(now) ? credentials.RenewAt - now : TimeSpan.Zero;
            var remaining = due > minWait ? due : minWait;

            // Task.Delay does not wait for less than a millisecond.
            if (remaining < TimeSpan.FromMilliseconds(1) || behind.IsCompleted)
            {
                // If this clock is ahead of the manager's by more than a short certificate's lifetime, every
                // certificate looks expired.
                minWait = await TryRenewAsync(stoppingToken) ? MinRenewalInterval : TimeSpan.Zero;
                await Task.Delay(RetryDelay, time, stoppingToken);
                continue;
            }

            using var timeoutCts = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken);
            await Task.WhenAny(
                behind,
                Task.Delay(remaining < PollInterval ? remaining : PollInterval, time, timeoutCts.Token)
            );
            await timeoutCts.CancelAsync();
            minWait = TimeSpan.Zero;
            stoppingToken.ThrowIfCancellationRequested();
        }
    }

    private async Task<bool> TryRenewAsync(CancellationToken ct)
    {
        try
        {
            await managerClient.RenewAsync(ct);
            LogRenewed(managerClient.Credentials.Certificate.NotAfter.ToUniversalTime());
            return true;
        }
        catch (WorkerConnectionException ex)
        {
            LogFailed(managerClient.Credentials.Certificate.NotAfter.ToUniversalTime(), ex.Message);
            return false;
        }
    }

    [LoggerMessage(LogLevel.Information, "Renewed the certificate of this node, valid until {Until:u}")]
    private partial void LogRenewed(DateTime until);

    [LoggerMessage(
        LogLevel.Warning,
        "Could not renew the certificate of this node, which expires at {Until:u}; retrying: {Reason}"
    )]
    private partial void LogFailed(DateTime until, string reason);
}
