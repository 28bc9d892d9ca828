using Gantry.Model.Certificates;
using Gantry.Model.Ingress;
using Gantry.Model.Secrets;
using Gantry.Model.Stacks;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Ingress;

/// <summary>Finds routes of a stack that would serve nothing, or would not behave as declared. Pure.</summary>
internal static class IngressRouteValidator
{
    public static IEnumerable<string> Validate(Snapshot state, StackSpec stack)
    {
        var routes = stack.Services.SelectMany(s => s.Ingress.Select(r => (Service: s.Name, Route: r))).ToList();
        foreach (
            var group in routes
                .SelectMany(r => r.Route.Claims.Select(c => (r.Service, Claim: c)))
                .GroupBy(c => c.Claim)
                .Where(g => g.Count() > 1)
        )
            yield return $"The route {group.Key} is defined more than once, by {string.Join(" and ", group.Select(s => $"'{s.Service}'").Distinct())}. Keep only one of these routes.";
        foreach (var (service, route) in routes)
        {
            foreach (var problem in ValidateTls(state, service, route).Concat(ValidateHosts(state, stack.Name, route)))
                yield return problem;
            if (stack.Secrets.Any(s => s.Name == route.BasicAuth && s.Driver is not null))
                yield return $"Service '{service}' uses the secret '{route.BasicAuth}' for basic_auth, but it has a driver, and plug-ins give values only to tasks. Declare it with 'file', 'environment' or 'external'.";
            else if (
                route.BasicAuth is { } secret
                && state.FindSecret(SecretKind.Secret, secret) is null
                && !stack.Secrets.Any(s => s.Name == secret && !s.External)
            )
                yield return $"Service '{service}' needs the secret '{secret}' for basic_auth, which does not exist. Store it with: htpasswd -nB NAME | gantry secret set {secret}";
        }
    }

    // What a stack has been deployed with stays valid: a proxy in front may not check the name.
    private static IEnumerable<string> ValidateHosts(Snapshot state, string stack, IngressRoute route)
    {
        if (
            route.Tls is null
            || state.FindCertificate(route.Tls)
                is not { Source: IngressCertificateSource.File, Hosts: [_, ..] } certificate
        )
            return [];
        var deployed = state
            .GetRevisions(stack)
            .SelectMany(revision => revision.Services)
            .SelectMany(service => service.Ingress)
            .Where(earlier => earlier.Tls == route.Tls)
            .SelectMany(earlier => earlier.Hosts);
        return from host in route.Hosts.Except(deployed)
            where Uri.CheckHostName(host) == UriHostNameType.Dns && !StoreCertificateOperation.Covers(certificate, host)
            select $"The certificate '{certificate.Name}' is valid for {string.Join(", ", certificate.Hosts)}, but not for {host}. Choose another one, or use tls: auto or internal.";
    }

    private static IEnumerable<string> ValidateTls(Snapshot state, string service, IngressRoute route)
    {
        if (
            route.Tls is { } name and not (IngressTlsKeywords.Auto or IngressTlsKeywords.Internal)
            && state.FindCertificate(name) is null
        )
            yield return $"Service '{service}' needs the certificate '{name}', which does not exist. Store it with 'gantry certificate create {name} --cert FILE --key FILE', or use tls: auto or internal.";
        foreach (
            var host in route.Hosts.Where(host =>
                route.Tls == IngressTlsKeywords.Auto
                && IngressHostNameNormalizer.IsWildcard(host)
                && RequiredIngressCertificateFinder.FindDnsProvider(state, host) is null
            )
        )
            yield return $"Service '{service}' needs a certificate for {host}, which only the DNS challenge can get. Set it up with: gantry certificate dns add {host[2..]} --provider NAME --env-file FILE";
    }
}
