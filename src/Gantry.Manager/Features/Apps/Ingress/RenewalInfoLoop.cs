using Gantry.Manager.Leadership;
using Gantry.Model.Certificates;
using Gantry.Model.Events;
using Gantry.Store;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Features.Apps.Ingress;

/// <summary>
/// Records when the ACME server wants each certificate renewed. For one that it has revoked, it names a time in the past.
/// </summary>
internal sealed partial class RenewalInfoLoop(
    StateStore store,
    AcmeSettings acme,
    TimeProvider time,
    ILogger<RenewalInfoLoop> log
) : LeaderLoop(time, log)
{
    private static readonly TimeSpan MinInterval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan MaxInterval = TimeSpan.FromHours(6);
    private static readonly TimeSpan IntervalAfterFailure = TimeSpan.FromHours(1);

    // By name and not by version, so that a server that wants each new certificate renewed causes no loop of orders.
    private readonly Dictionary<string, DateTimeOffset> _nextChecks = [];

    protected override async Task WatchAsync(CancellationToken leadership)
    {
        while (!leadership.IsCancellationRequested)
        {
            var state = store.Current;
            foreach (var removed in _nextChecks.Keys.Where(name => state.FindCertificate(name) is null).ToList())
                _nextChecks.Remove(removed);
            var due = state.Certificates.Where(NeedsCheck).ToList();
            if (due.Count > 0 && !state.Settings.IsPausedCopy)
            {
                using var http = acme.CreateHttpClient();
                var client = new RenewalInfoClient(http, acme.Directory, Time);
                foreach (var certificate in due)
                    _nextChecks[certificate.Name] =
                        Time.GetUtcNow() + await CheckAsync(client, certificate, leadership);
            }

            await Task.Delay(MinInterval, Time, leadership);
        }
    }

    private bool NeedsCheck(StoredIngressCertificate certificate) =>
        certificate is { Source: IngressCertificateSource.Acme, Version: > 0 }
        && (certificate.Directory is null || certificate.Directory == acme.Directory.AbsoluteUri)
        && certificate.RenewAt > Time.GetUtcNow()
        && _nextChecks.GetValueOrDefault(certificate.Name) <= Time.GetUtcNow();

    /// <returns>The time until the next check.</returns>
    private async Task<TimeSpan> CheckAsync(
        RenewalInfoClient client,
        StoredIngressCertificate certificate,
        CancellationToken ct
    )
    {
        try
        {
            if (await client.FindSuggestionAsync(certificate.Chain, ct) is not { } suggestion)
                return MaxInterval;
            if (suggestion.RenewAt != certificate.SuggestedRenewAt)
                await store.UpdateAsync(tx => Record(tx, certificate, suggestion.RenewAt), ct);
            return suggestion.RetryAfter < MaxInterval ? suggestion.RetryAfter.Value : MaxInterval;
        }
        catch (Exception ex) when (ex is not StoreUnavailableException && !ct.IsCancellationRequested)
        {
            // Whatever the server answers, the certificate is still renewed by its dates.
            LogFailed(certificate.Name, ex.Message);
            return IntervalAfterFailure;
        }
    }

    private void Record(Transaction tx, StoredIngressCertificate asked, DateTimeOffset renewAt)
    {
        if (tx.State.FindCertificate(asked.Name) is not { } current || current.Chain != asked.Chain)
            return;
        tx.Put(current with { SuggestedRenewAt = renewAt });
        var now = Time.GetUtcNow();
        if (renewAt <= now)
            tx.AddEvent(
                new ClusterEvent(
                    now,
                    EventType.CertificateRenewalRequested,
                    $"The ACME server asks to renew the certificate {current.Name} now. It may have revoked it."
                )
            );
    }

    [LoggerMessage(LogLevel.Warning, "Could not get the renewal information of the certificate {Name}: {Reason}")]
    private partial void LogFailed(string name, string reason);
}
