namespace Gantry.Model.Ingress;

/// <summary>Words for <see cref="IngressRoute.Tls"/> that are not names of certificates.</summary>
public static class IngressTlsKeywords
{
    /// <summary>By ACME, such as Let's Encrypt.</summary>
    public const string Auto = "auto";

    /// <summary>By the cluster itself: browsers must be told to trust it.</summary>
    public const string Internal = "internal";

    public const string Off = "off";
}
