using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Gantry.Manager.Crypto;
using Gantry.Manager.Leadership;
using Gantry.Manager.State;
using Gantry.Model.Certificates;
using Gantry.Model.Events;
using Gantry.Model.Ingress;
using Gantry.Model.Threading;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Features.Ingress;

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

    private static readonly Backoff RetryBackoff = new(TimeSpan.FromMinutes(1), TimeSpan.FromHours(6));

    protected override async Task WatchAsync(CancellationToken leadership)
    {
        // An ACME order can take minutes, so it runs in the background, one at a time. Meanwhile the loop keeps signing
        // certificates with the cluster's CA.
        var acmeOrder = Task.CompletedTask;
        try
        {
            while (!leadership.IsCancellationRequested)
            {
                var state = store.Current;
                if (!cipher.IsLocked)
                {
                    var due = RequiredIngressCertificateFinder.FindDue(state, Time.GetUtcNow());
                    foreach (var required in due.Where(c => c.Source == IngressCertificateSource.Internal))
                        await SignAsync(required, leadership);
                    if (acmeOrder.IsCompleted && !state.Settings.IsPausedCopy)
                    {
                        await acmeOrder;
                        acmeOrder = due.FirstOrDefault(c => c.Source == IngressCertificateSource.Acme) is { } next
                            ? ObtainAsync(next, leadership)
                            : Task.CompletedTask;
                    }

                    await RemoveUnneededAsync(state, leadership);
                }

                await Task.Delay(MinInterval, Time, leadership);
                await WaitForChangeAsync(state, acmeOrder, leadership);
            }
        }
        finally
        {
            await acmeOrder.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>
    /// Waits until the store changes, the running ACME order ends, or <see cref="MaxInterval"/> has passed.
    /// </summary>
    private async Task WaitForChangeAsync(Snapshot state, Task acmeOrder, CancellationToken ct)
    {
        using var timeoutCts = new CancellationTokenSource(MaxInterval, Time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(ct, timeoutCts.Token);
        var changed = store.WaitForChangeAsync(state.Revision, linkedCts.Token);
        await (acmeOrder.IsCompleted ? changed : Task.WhenAny(changed, acmeOrder)).ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing
        );
        await timeoutCts.CancelAsync();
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

    private async Task ObtainAsync(RequiredIngressCertificate required, CancellationToken ct)
    {
        try
        {
            using var accountKey = await GetOrCreateAccountKeyAsync(ct);
            using var http = CreateHttpClient(acme);
            using var keyPair = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            var request = IngressCertificateFactory.CreateRequest(required.Host, keyPair).CreateSigningRequest();
            var chain = RequiredIngressCertificateFinder.FindDnsProvider(store.Current, required.Host) is { } provider
                ? await new LegoClient(acme, cipher, Time).ObtainAsync(provider, accountKey, request, ct)
                : await OrderCertificateAsync(
                    required,
                    new AcmeClient(http, acme.Directory, accountKey, Time),
                    request,
                    ct
                );
            await UpdateCertificateAsync(
                required,
                existing => IngressCertificateFactory.Read(existing, chain, keyPair.ExportPkcs8PrivateKeyPem(), cipher),
                EventType.CertificateIssued,
                _ => $"The certificate for {required.Host} was issued.",
                ct
            );
            LogIssued(required.Host);
        }
        catch (Exception ex) when (ex is not StoreUnavailableException && !ct.IsCancellationRequested)
        {
            // Record every failure with a retry time. Otherwise the loop would repeat the order every second.
            var (reason, retryAfter) = (DescribeFailure(ex), (ex as AcmeException)?.RetryAfter ?? TimeSpan.Zero);
            await UpdateCertificateAsync(
                required,
                existing => WithFailure(existing, reason, retryAfter),
                EventType.CertificateFailed,
                existing =>
                    $"Could not get a certificate for {required.Host}: {reason} The next attempt is at {existing.RetryAt:u}.",
                ct
            );
            LogFailed(required.Host, reason);
        }
    }

    /// <summary>
    /// Orders a certificate with the HTTP-01 challenge, and falls back to TLS-ALPN-01, because port 80 may be closed.
    /// Returns the certificate chain.
    /// </summary>
    private async Task<string> OrderCertificateAsync(
        RequiredIngressCertificate required,
        AcmeClient client,
        byte[] signingRequest,
        CancellationToken ct
    )
    {
        var failures = new List<string>();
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
                failures.Add(
                    $"Port {port} is published by service {publisher}, so the ACME server cannot reach the ingress."
                );
                continue;
            }

            try
            {
                return await client.ObtainAsync(
                    required.Host,
                    acme.Email,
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
                failures.Add($"Port {port}: {DescribeFailure(ex)}");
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

    /// <returns>The reason for the failure, ending with a period.</returns>
    private static string DescribeFailure(Exception failure)
    {
        var reason = failure switch
        {
            OperationCanceledException => "The ACME server did not respond in time",

            // The outer exception only reports that TLS failed.
            HttpRequestException
            {
                HttpRequestError: HttpRequestError.SecureConnectionError,
                InnerException: { } inner
            } => inner.Message,
            _ => failure.Message,
        };
        return reason.EndsWith('.') ? reason : $"{reason}.";
    }

    private StoredIngressCertificate WithFailure(StoredIngressCertificate existing, string reason, TimeSpan retryAfter)
    {
        var backoff = RetryBackoff.GetDelay(existing.Failures);
        return existing with
        {
            Problem = reason,
            Failures = existing.Failures + 1,
            RetryAt = Time.GetUtcNow() + (retryAfter > backoff ? retryAfter : backoff),
            Challenges = [],
        };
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

    private static HttpClient CreateHttpClient(AcmeSettings settings)
    {
        var handler = new SocketsHttpHandler();
        if (settings.Roots is { } pem)
        {
            var roots = new X509Certificate2Collection();
            roots.ImportFromPem(pem);
            handler.SslOptions.CertificateChainPolicy = ClusterCertificateValidator.CreatePolicy([.. roots]);
        }

        return new HttpClient(handler)
        {
            Timeout = TimeSpan.FromSeconds(30),
            DefaultRequestHeaders = { { "User-Agent", "gantry" } },
        };
    }

    [LoggerMessage(LogLevel.Information, "The certificate for {Host} was issued")]
    private partial void LogIssued(string host);

    [LoggerMessage(LogLevel.Warning, "Could not get a certificate for {Host}: {Reason}")]
    private partial void LogFailed(string host, string reason);
}

/// <summary>A certificate that an ingress route needs.</summary>
internal sealed record RequiredIngressCertificate(string Name, string Host, IngressCertificateSource Source);
