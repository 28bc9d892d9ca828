using System.Text.Json;
using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Store;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Certificates;
using Gantry.Model.Events;
using Gantry.Model.Ingress;

namespace Gantry.Manager.Features.Apps.Ingress;

/// <summary>The routes for the DNS challenge. Only administrators set a provider, because its variables can name a program.</summary>
internal sealed class DnsProviderRoutes(StateStore store, DataKeyCipher cipher, TimeProvider time) : IApiRoutes
{
    private const int MaxRequestBytes = 64 << 10;

    private static readonly TimeSpan MaxDelay = TimeSpan.FromHours(1);

    public void Map(ApiRouteTable routes)
    {
        routes.MapList(
            IngressApi.ListDnsProviders,
            "Returns the domains whose certificates use the DNS challenge.",
            _ => CreateList()
        );
        routes.MapMutation(
            IngressApi.PutDnsProvider,
            new RouteMetadata(
                AccessLevel.Admin,
                "Uses the DNS challenge for a domain and all names below it, also wildcards."
            ),
            PutAsync
        );
        routes.MapMutation(
            IngressApi.RemoveDnsProvider,
            new RouteMetadata(
                AccessLevel.Admin,
                "Removes the DNS provider of a domain. Fails if a wildcard certificate needs it."
            ),
            RemoveAsync
        );
    }

    private async Task<DnsProviderItem> PutAsync(MutatingApiRequest<PutDnsProviderRequest> request)
    {
        request.RejectPrecondition("A DNS provider");
        var (domain, body) = (
            IngressHostNameNormalizer.Normalize(request.Http.GetRouteText("domain")),
            request.ReadBody()
        );
        if ((Validate(domain, body) ?? await FindLegoProblemAsync(request.Aborted)) is { } problem)
            throw ApiProblemFactory.CreateRefused(problem);
        var plaintext = JsonSerializer.SerializeToUtf8Bytes(body, ApiJsonContext.Default.PutDnsProviderRequest);
        if (plaintext.Length > MaxRequestBytes)
            throw ApiProblemFactory.CreateTooLarge($"The variables are larger than {MaxRequestBytes >> 10} KiB.");
        return await store.UpdateAsync(
            tx =>
            {
                var provider = new DnsProvider(domain, body.Settings, cipher.Seal(plaintext));
                tx.Put(provider);

                // The new settings may be the fix, so failed orders are repeated at once.
                foreach (
                    var failed in tx
                        .State.Certificates.Where(c => c.RetryAt is not null && provider.Covers(c.Name.Split(':')[^1]))
                        .ToList()
                )
                    tx.Put(failed with { RetryAt = null, Failures = 0 });
                return Record(tx, request.Actor, provider, EventType.CertificateDnsSet, "set");
            },
            request.IsDryRun,
            request.Aborted
        );
    }

    private async Task<DnsProviderItem> RemoveAsync(MutatingApiRequest request)
    {
        request.RejectPrecondition("A DNS provider");
        var domain = IngressHostNameNormalizer.Normalize(request.Http.GetRouteText("domain"));
        return await store.UpdateAsync(
            tx =>
            {
                var provider = tx.State.FindByName<DnsProvider>(domain)
                    ?? throw ApiProblemFactory.CreateNotFound(
                        $"Domain '{domain}' has no DNS provider. List them with 'gantry certificate dns ls'."
                    );
                tx.Remove(provider);
                if (
                    RequiredIngressCertificateFinder
                        .GetHosts(tx.State, IngressTlsKeywords.Auto)
                        .FirstOrDefault(host =>
                            IngressHostNameNormalizer.IsWildcard(host)
                            && RequiredIngressCertificateFinder.FindDnsProvider(tx.State, host) is null
                        ) is
                    { } wildcard
                )
                    throw ApiProblemFactory.CreateConflict(
                        $"The certificate for {wildcard} could not be renewed without it. Remove that route first."
                    );
                return Record(tx, request.Actor, provider, EventType.CertificateDnsRemoved, "removed");
            },
            request.IsDryRun,
            request.Aborted
        );
    }

    private async Task<string?> FindLegoProblemAsync(CancellationToken ct)
    {
        try
        {
            await LegoClient.FindAsync(time, ct);
            return null;
        }
        catch (AcmeException ex)
        {
            return ex.Message;
        }
    }

    private DnsProviderItem Record(Transaction tx, Actor actor, DnsProvider provider, string type, string verb)
    {
        tx.AddEvent(
            actor.CreateEvent(
                time.GetUtcNow(),
                type,
                $"{actor} {verb} the DNS provider {provider.Settings.Provider} for {provider.Domain}."
            )
        );
        return ToItem(provider);
    }

    private static string? Validate(string domain, PutDnsProviderRequest request)
    {
        if (!IngressHostNameNormalizer.IsValid(domain) || IngressHostNameNormalizer.IsWildcard(domain))
            return $"'{domain}' is not a domain. Write it without a wildcard, such as example.com.";
        if (
            request.Settings.Provider is "" or "manual"
            || !request.Settings.Provider.All(c => char.IsAsciiLetterOrDigit(c) || c == '-')
        )
            return $"'{request.Settings.Provider}' is not a provider that lego can use unattended. List them with: lego dnshelp";
        if (request.Settings.Delay < TimeSpan.FromSeconds(1) || request.Settings.Delay > MaxDelay)
            return "The delay must be from 1s to 1h.";
        return request.Variables.Any(variable =>
            variable.Value is null || variable.Key is "" || variable.Key.Contains('=', StringComparison.Ordinal)
        )
            ? "Each variable needs a name without '=', and a value."
            : null;
    }

    private static DnsProviderItem ToItem(DnsProvider provider) => new(provider.Domain, provider.Settings);

    private static WatchableList<DnsProviderItem> CreateList() =>
        new(
            state => state.GetAll<DnsProvider>().Select(ToItem),
            item => item.Domain,
            (state, domain) => state.FindByName<DnsProvider>(domain) is { } provider ? ToItem(provider) : null,
            (_, change) => change is ObjectChange.Of<DnsProvider> { Latest: var provider } ? [provider.Domain] : []
        );
}
