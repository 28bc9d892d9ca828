using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Secrets;

/// <summary>Distinguishes secrets from configs.</summary>
[JsonConverter(typeof(TolerantEnumConverter<SecretKind>))]
public enum SecretKind
{
    Unrecognized = -1,

    /// <summary>Its value is never shown.</summary>
    Secret,

    /// <summary>A configuration file: stored and delivered in the same way, but it may be shown.</summary>
    Config,

    /// <summary>
    /// A certificate with its private key, on its way to an ingress. Stored as a
    /// <see cref="Certificates.StoredIngressCertificate"/>.
    /// </summary>
    Certificate,
}
