using Gantry.Model.Api;

namespace Gantry.Client.Routes;

/// <summary>The routes for the ingress and its certificates.</summary>
public static class IngressApi
{
    public static ApiRoute<ListResponse<IngressRouteItem>> ListRoutes => new(HttpMethod.Get, "/v1/ingress-routes");
    public static ApiRoute<IngressRouteRequest, StackChangeResponse> CreateRoute =>
        new(HttpMethod.Post, "/v1/services/{service}/ingress/create");
    public static ApiRoute<IngressRouteRequest, StackChangeResponse> UpdateRoute =>
        new(HttpMethod.Post, "/v1/services/{service}/ingress/update");
    public static ApiRoute<IngressRouteRequest, StackChangeResponse> RemoveRoute =>
        new(HttpMethod.Post, "/v1/services/{service}/ingress/remove");
    public static ApiRoute<ServiceItem> Pause => new(HttpMethod.Post, "/v1/services/{service}/ingress/pause");
    public static ApiRoute<ServiceItem> Resume => new(HttpMethod.Post, "/v1/services/{service}/ingress/resume");
    public static ApiRoute<ListResponse<IngressCertificateItem>> ListCertificates =>
        new(HttpMethod.Get, "/v1/certificates");
    public static ApiRoute<IngressCertificateItem> GetCertificate => new(HttpMethod.Get, "/v1/certificates/{name}");
    public static ApiRoute<PutCertificateRequest, IngressCertificateItem> PutCertificate =>
        new(HttpMethod.Put, "/v1/certificates/{name}");
    public static ApiRoute<ListResponse<DnsProviderItem>> ListDnsProviders => new(HttpMethod.Get, "/v1/dns-providers");
    public static ApiRoute<PutDnsProviderRequest, DnsProviderItem> PutDnsProvider =>
        new(HttpMethod.Put, "/v1/dns-providers/{domain}");
    public static ApiRoute<DnsProviderItem> RemoveDnsProvider => new(HttpMethod.Delete, "/v1/dns-providers/{domain}");
    public static ApiRoute<IngressCertificateItem> RemoveCertificate =>
        new(HttpMethod.Delete, "/v1/certificates/{name}");
}
