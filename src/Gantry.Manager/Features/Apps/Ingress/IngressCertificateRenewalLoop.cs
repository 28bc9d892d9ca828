using System.Security.Cryptography;
using System.Text;
using Gantry.Manager.Crypto;
using Gantry.Manager.Leadership;
using Gantry.Model.Certificates;
using Gantry.Model.Events;
using Gantry.Model.Ingress;
using Gantry.Orchestration.Planning.Conditions;
using Gantry.Store;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Features.Apps.Ingress;

/// <summary>
/// Obtains and renews the certificates that routes need, once for the whole cluster: from an ACME server, or signed by
/// the cluster's own CA.
/// </summary>
internal sealed partial class IngressCertificateRenewalLoop(
    StateStore store,
    DataKeyCipher cipher,
    AcmeSettings acme,
    TimeProvider time,
    ILogger<IngressCertificateRenewalLoop> log
) : LeaderLoop(time, log)
{
    private const int HttpPort = 80;
    private const int HttpsPort = 443;

    /// <summary>Limits the loop's frequency: the store changes often, and certificates are not urgent.</summary>
    private static readonly TimeSpan MinInterval = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan MaxInterval = TimeSpan.FromMinutes(1);

    /// <summary>The time allowed for a new challenge to reach every ingress, including those on busy nodes.</summary>
    private static readonly TimeSpan PropagationDelay = TimeSpan.FromSeconds(2);

    protected override async Task WatchAsync(CancellationToken leadership)
    {
        await ForgetFailuresAtOtherServersAsync(leadership);

        // An ACME order can take minutes, so it runs in the background.
        var orders = new Dictionary<AcmeOrder, Task>();
        using var registration = new SemaphoreSlim(1);
        using var ordersCts = CancellationTokenSource.CreateLinkedTokenSource(leadership);
        try
        {
            while (!leadership.IsCancellationRequested)
            {
                // The snapshot must be newer than the end of an order, or that order would look due again.
                foreach (var (order, ended) in orders.Where(entry => entry.Value.IsCompleted).ToList())
                {
                    orders.Remove(order);
                    await ended;
                }

                var state = store.Current;
                var next = cipher.IsLocked ? [] : await ReconcileAsync(state, orders.Keys, leadership);
                foreach (var order in next)
#pragma warning disable CA2025 // The finally block waits for the orders.
                    orders[order] = ObtainAsync(order.Required, registration, ordersCts.Token);
#pragma warning restore CA2025

                await Task.Delay(MinInterval, Time, leadership);
                if (next.Count == 0)
                    await WaitForChangeAsync(state, orders.Values, leadership);
            }
        }
        finally
        {
            await ordersCts.CancelAsync();
            await Task.WhenAll(orders.Values).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <returns>The ACME orders to start.</returns>
    private async Task<List<AcmeOrder>> ReconcileAsync(
        Snapshot state,
        IReadOnlyCollection<AcmeOrder> running,
        CancellationToken ct
    )
    {
        var due = RequiredIngressCertificateFinder.FindDue(state, acme.Directory, Time.GetUtcNow());
        foreach (var required in due.Where(c => c.Source == IngressCertificateSource.Internal))
            await SignAsync(required, ct);
        await RemoveUnneededAsync(state, ct);
        return state.Settings.IsPausedCopy ? [] : AcmeOrderQueue.SelectNext(state, due, running);
    }

    /// <summary>Waits until the store changes, an ACME order ends, or <see cref="MaxInterval"/> has passed.</summary>
    private async Task WaitForChangeAsync(Snapshot state, IEnumerable<Task> orders, CancellationToken ct)
    {
        using var timeoutCts = new CancellationTokenSource(MaxInterval, Time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(ct, timeoutCts.Token);
        await Task.WhenAny([store.WaitForChangeAsync(state.Revision, linkedCts.Token), .. orders]);
        await timeoutCts.CancelAsync();
    }

    // The refusals and limits of one server say nothing about another.
    private async Task ForgetFailuresAtOtherServersAsync(CancellationToken ct)
    {
        var names = store
            .Current.Certificates.Where(c => c.FailedDirectory is { } failed && failed != acme.Directory.AbsoluteUri)
            .Select(c => c.Name)
            .ToList();
        foreach (var name in names)
        {
            await store.UpdateAsync(
                tx =>
                {
                    if (tx.State.FindCertificate(name) is { } failed)
                        tx.Put(failed.WithoutFailures());
                },
                ct
            );
        }
    }

    private async Task SignAsync(RequiredIngressCertificate required, CancellationToken ct) =>
        await store.UpdateAsync(
            tx =>
            {
                var now = Time.GetUtcNow();
                if (
                    tx.State.FindCertificate(GeneratedIngressCertificateNames.Authority) is not { } authority
                    || authority.ValidUntil <= now
                )
                {
                    authority = IngressCertificateFactory.CreateAuthority(cipher, now);
                    tx.Put(authority);
                }

                tx.Put(
                    IngressCertificateFactory.Sign(
                        tx.State.FindCertificate(required.Name)
                            ?? new StoredIngressCertificate(required.Name, required.Source, now),
                        required.Host,
                        authority,
                        cipher,
                        now
                    )
                );
            },
            ct
        );

    /// <param name="registration">Is held while an order opens the account, which a server may not create twice at once.</param>
    private async Task ObtainAsync(
        RequiredIngressCertificate required,
        SemaphoreSlim registration,
        CancellationToken ct
    )
    {
        List<string> failedValidations = [];
        try
        {
            RejectDowngrade(required);
            using var accountKey = await GetOrCreateAccountKeyAsync(ct);
            using var http = acme.CreateHttpClient();
            var client = new AcmeClient(http, acme.Directory, accountKey, Time);
            await client.OpenAccountAsync(acme.Email, registration, ct);
            using var keyPair = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            var request = IngressCertificateFactory.CreateRequest(required.Host, keyPair).CreateSigningRequest();
            var chain = RequiredIngressCertificateFinder.FindDnsProvider(store.Current, required.Host) is { } provider
                ? await new LegoClient(acme, cipher, Time).ObtainAsync(provider, accountKey, request, ct)
                : await OrderCertificateAsync(required, client, request, failedValidations, ct);
            await UpdateCertificateAsync(
                required,
                existing =>
                    IngressCertificateFactory.Read(existing, chain, keyPair.ExportPkcs8PrivateKeyPem(), cipher) with
                    {
                        Directory = acme.Directory.AbsoluteUri,
                    },
                EventType.CertificateIssued,
                _ => $"The certificate for {required.Host} was issued.",
                ct
            );
            LogIssued(required.Host);
        }
        catch (Exception ex) when (ex is not StoreUnavailableException && !ct.IsCancellationRequested)
        {
            // Record every failure with a retry time. Otherwise the loop would repeat the order every second.
            var failure = new FailedOrder(ex, failedValidations);
            await UpdateCertificateAsync(
                required,
                existing => failure.ApplyTo(existing, acme.Directory, Time.GetUtcNow()),
                EventType.CertificateFailed,
                existing =>
                    $"Could not get a certificate for {required.Host}: {existing.Problem} The next attempt is at {existing.RetryAt:u}.",
                ct
            );
            LogFailed(required.Host, FailedOrder.Describe(ex));
        }
    }

    private void RejectDowngrade(RequiredIngressCertificate required)
    {
        var state = store.Current;
        if (
            state.FindCertificate(required.Name) is { } existing
            && RequiredIngressCertificateFinder.IsDowngrade(state, existing, acme.Directory, Time.GetUtcNow())
        )
            throw new AcmeException(
                $"{acme.Directory} is a staging server, whose certificates browsers do not trust. Change --acme-directory, or accept such a certificate with 'gantry certificate rm {required.Name}'."
            );
    }

    /// <summary>
    /// Orders a certificate with the HTTP-01 challenge, and falls back to TLS-ALPN-01, because port 80 may be closed.
    /// Returns the certificate chain.
    /// </summary>
    /// <param name="failedValidations">Gets the reason of each challenge that fails at the server.</param>
    private async Task<string> OrderCertificateAsync(
        RequiredIngressCertificate required,
        AcmeClient client,
        byte[] signingRequest,
        List<string> failedValidations,
        CancellationToken ct
    )
    {
        var failures = new List<string>();
        var replaces =
            store.Current.FindCertificate(required.Name) is { SuggestedRenewAt: not null } existing
            && existing.Directory == acme.Directory.AbsoluteUri
                ? RenewalInfoClient.FindCertificateId(existing.Chain)
                : null;
        foreach (
            var (challengeType, port) in new[]
            {
                (AcmeClient.HttpChallenge, HttpPort),
                (AcmeClient.TlsAlpnChallenge, HttpsPort),
            }
        )
        {
            if (RequiredIngressCertificateFinder.FindPublisher(store.Current, port) is { } publisher)
            {
                // The users of the route's stack see the reason, and may not know of other stacks.
                var isOwn = publisher.Stack == CertificateConditions.FindStack(store.Current, required.Name);
                failures.Add(
                    $"Port {port} is published by {(isOwn ? $"service {publisher.FullName}" : "another stack")}, so the ACME server cannot reach the ingress."
                );
                continue;
            }

            try
            {
                return await client.ObtainAsync(
                    required.Host,
                    replaces,
                    challengeType,
                    token =>
                        PublishChallengeAsync(
                            required,
                            new AcmeChallenge(token, client.GetKeyAuthorization(token))
                            {
                                TlsHost = challengeType == AcmeClient.TlsAlpnChallenge ? required.Host : null,
                            },
                            ct
                        ),
                    signingRequest,
                    ct
                );
            }
            catch (AcmeException ex) when (ex.IsUnproven)
            {
                var reason = $"Port {port}: {FailedOrder.Describe(ex)}";
                failures.Add(reason);
                failedValidations.Add(reason);
                if (ex.IsCausedByDns)
                    break;
            }
        }

        throw new AcmeException(string.Join(' ', failures));
    }

    private async Task PublishChallengeAsync(
        RequiredIngressCertificate required,
        AcmeChallenge challenge,
        CancellationToken ct
    )
    {
        await store.UpdateAsync(
            tx => tx.Put(GetOrCreateCertificate(tx, required) with { Challenges = [challenge] }),
            ct
        );
        await Task.Delay(PropagationDelay, Time, ct);
    }

    private async Task UpdateCertificateAsync(
        RequiredIngressCertificate required,
        Func<StoredIngressCertificate, StoredIngressCertificate> change,
        string eventType,
        Func<StoredIngressCertificate, string> formatMessage,
        CancellationToken ct
    ) =>
        await store.UpdateAsync(
            tx =>
            {
                var now = Time.GetUtcNow();
                var next = change(GetOrCreateCertificate(tx, required)) with { UpdatedAt = now };
                tx.Put(next);
                tx.AddEvent(new ClusterEvent(now, eventType, formatMessage(next)));
            },
            ct
        );

    private StoredIngressCertificate GetOrCreateCertificate(Transaction tx, RequiredIngressCertificate required) =>
        tx.State.FindCertificate(required.Name)
        ?? new StoredIngressCertificate(required.Name, required.Source, Time.GetUtcNow());

    /// <summary>
    /// Returns the key of the cluster's ACME account. The key is created once for each ACME server, so that the
    /// server's rate limits and notifications apply to a single account.
    /// </summary>
    private async Task<ECDsa> GetOrCreateAccountKeyAsync(CancellationToken ct)
    {
        var name = GeneratedIngressCertificateNames.GetAccountName(acme.Directory);
        if (store.Current.FindCertificate(name) is not { } account)
        {
            using var newKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            var pem = Encoding.ASCII.GetBytes(newKey.ExportPkcs8PrivateKeyPem());

            // Encrypt inside the transaction, so that a concurrent rotation of the data key cannot miss this value.
            account = await store.UpdateAsync(
                tx =>
                {
                    if (tx.State.FindCertificate(name) is { } ofOtherOrder)
                        return ofOtherOrder;
                    var created = new StoredIngressCertificate(
                        name,
                        IngressCertificateSource.AcmeAccount,
                        Time.GetUtcNow()
                    )
                    {
                        SealedKey = cipher.Seal(pem),
                    };
                    tx.Put(created);
                    return created;
                },
                ct
            );
        }

        var key = ECDsa.Create();
        key.ImportFromPem(Encoding.ASCII.GetString(cipher.Open(account.SealedKey)));
        return key;
    }

    private async Task RemoveUnneededAsync(Snapshot state, CancellationToken ct)
    {
        if (RequiredIngressCertificateFinder.FindUnneeded(state, Time.GetUtcNow()).ToList() is { Count: > 0 } unneeded)
        {
            await store.UpdateAsync(
                tx =>
                {
                    foreach (var name in unneeded)
                        tx.Remove(StoredObjectKey.FromName<StoredIngressCertificate>(name));
                },
                ct
            );
        }
    }

    [LoggerMessage(LogLevel.Information, "The certificate for {Host} was issued")]
    private partial void LogIssued(string host);

    [LoggerMessage(LogLevel.Warning, "Could not get a certificate for {Host}: {Reason}")]
    private partial void LogFailed(string host, string reason);
}

/// <summary>A certificate that an ingress route needs.</summary>
internal sealed record RequiredIngressCertificate(string Name, string Host, IngressCertificateSource Source);
