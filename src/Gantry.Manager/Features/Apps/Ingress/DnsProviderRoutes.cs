using System.Text.Json;
using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Certificates;
using Gantry.Model.Events;
using Gantry.Model.Ingress;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Ingress;

/// <summary>The routes for the DNS challenge. Only administrators set a provider, because its variables can name a program.</summary>
internal sealed class DnsProviderRoutes(StateStore store, DataKeyCipher cipher, TimeProvider time)
    : NamedResourceRoutes<DnsProvider, PutDnsProviderRequest, DnsProviderItem>(store, time)
{
    private const int MaxRequestBytes = 64 << 10;

    private static readonly TimeSpan MaxDelay = TimeSpan.FromHours(1);

    protected override NamedResource<PutDnsProviderRequest, DnsProviderItem> Resource { get; } =
        new("DNS provider", "gantry certificate dns ls", AccessLevel.Admin)
        {
            List = (IngressApi.ListDnsProviders, "Returns the domains whose certificates use the DNS challenge."),
            Put = (
                IngressApi.PutDnsProvider,
                "Uses the DNS challenge for a domain and all names below it, also wildcards."
            ),
            Remove = (
                IngressApi.RemoveDnsProvider,
                "Removes the DNS provider of a domain. Fails if a wildcard certificate needs it."
            ),
        };

    protected override DnsProviderItem ToItem(DnsProvider stored) => new(stored.Domain, stored.Settings);

    protected override string GetName(DnsProviderItem item) => item.Domain;

    protected override string NormalizeName(string name) => IngressHostNameNormalizer.Normalize(name);

    protected override async Task<DnsProvider> CreateAsync(
        string name,
        MutatingApiRequest<PutDnsProviderRequest> request
    )
    {
        var body = request.ReadBody();
        if ((Validate(name, body) ?? await FindLegoProblemAsync(request.Aborted)) is { } problem)
            throw ApiProblemFactory.CreateRefused(problem);

        var plaintext = JsonSerializer.SerializeToUtf8Bytes(body, ApiJsonContext.Default.PutDnsProviderRequest);
        if (plaintext.Length > MaxRequestBytes)
            throw ApiProblemFactory.CreateTooLarge($"The variables are larger than {MaxRequestBytes >> 10} KiB.");
        return new DnsProvider(name, body.Settings, cipher.Seal(plaintext));
    }

    protected override ResourceEvent OnPut(Transaction tx, DnsProvider stored, MutatingApiRequest request)
    {
        // The new settings may be the fix, so failed orders are repeated at once.
        var failed = tx.State.Certificates.Where(c => c.RetryAt is not null && stored.Covers(c.Name.Split(':')[^1]));
        foreach (var certificate in failed.ToList())
            tx.Put(certificate with { RetryAt = null, Failures = 0 });
        return new(EventType.CertificateDnsSet, $"set the DNS provider {stored.Settings.Provider} for {stored.Domain}");
    }

    protected override ResourceEvent OnRemoved(Transaction tx, DnsProvider stored, MutatingApiRequest request)
    {
        var wildcard = RequiredIngressCertificateFinder
            .GetHosts(tx.State, IngressTlsKeywords.Auto)
            .Where(IngressHostNameNormalizer.IsWildcard)
            .FirstOrDefault(host => RequiredIngressCertificateFinder.FindDnsProvider(tx.State, host) is null);
        if (wildcard is not null)
            throw ApiProblemFactory.CreateConflict(
                $"The certificate for {wildcard} could not be renewed without it. Remove that route first."
            );
        return new(
            EventType.CertificateDnsRemoved,
            $"removed the DNS provider {stored.Settings.Provider} for {stored.Domain}"
        );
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

    private async Task<string?> FindLegoProblemAsync(CancellationToken ct)
    {
        try
        {
            await LegoClient.FindAsync(Time, ct);
            return null;
        }
        catch (AcmeException ex)
        {
            return ex.Message;
        }
    }
}
