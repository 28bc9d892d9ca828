using Gantry.Model.Certificates;
using Gantry.Model.Json;

namespace Gantry.Model.Api;

/// <summary>A domain whose certificates use the DNS challenge, as returned by the API.</summary>
public sealed record DnsProviderItem(string Domain, DnsProviderSettings Settings);

/// <summary>Body of <c>PUT /v1/dns-providers/{domain}</c>.</summary>
/// <param name="Variables">The environment variables that lego documents for the provider. No route returns them.</param>
public sealed record PutDnsProviderRequest(
    DnsProviderSettings Settings,
    [property: Masked(MaskRule.Always)] IReadOnlyDictionary<string, string> Variables
);
