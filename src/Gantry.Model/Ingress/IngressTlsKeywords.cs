namespace Gantry.Model.Ingress;

/// <summary>Words for <see cref="IngressRoute.Tls"/> that are not names of certificates.</summary>
public static class IngressTlsKeywords
{
    /// <summary>By ACME, such as Let's Encrypt.</summary>
    public const string Auto = "auto";

    /// <summary>Issued by the cluster's own CA, which browsers must be configured to trust.</summary>
    public const string Internal = "internal";

    public const string Off = "off";
}
