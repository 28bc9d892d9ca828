using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Certificates;

/// <summary>The origin of an ingress certificate.</summary>
[JsonConverter(typeof(TolerantEnumConverter<IngressCertificateSource>))]
public enum IngressCertificateSource
{
    Unrecognized = -1,

    /// <summary>A user stored it, and renews it.</summary>
    File,

    /// <summary>From an ACME server.</summary>
    Acme,

    /// <summary>Signed by <see cref="Authority"/>.</summary>
    Internal,

    /// <summary>
    /// The cluster's CA for ingress certificates. It is separate from the node CA, so that an ingress certificate
    /// cannot be used to impersonate a manager.
    /// </summary>
    Authority,

    /// <summary>The key of the account with an ACME server; it has no certificate.</summary>
    AcmeAccount,
}
