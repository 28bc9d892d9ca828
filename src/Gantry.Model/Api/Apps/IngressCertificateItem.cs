using System.Collections.ObjectModel;
using Gantry.Model.Certificates;

namespace Gantry.Model.Api;

/// <summary>A certificate for requests from outside, without its private key.</summary>
/// <param name="Version">Counts renewals from 1; 0: there is none yet.</param>
/// <param name="Hosts">The names in it.</param>
/// <param name="ValidFrom">Null: there is none yet.</param>
/// <param name="ValidUntil">As <paramref name="ValidFrom"/>.</param>
/// <param name="Chain">The certificate and its intermediates, PEM.</param>
/// <param name="Problem">Why it could not be obtained or renewed; null: no problem.</param>
/// <param name="RetryAt">The next attempt after a problem.</param>
public sealed record IngressCertificateItem(
    string Name,
    IngressCertificateSource Source,
    int Version,
    IReadOnlyList<string> Hosts,
    DateTimeOffset? ValidFrom,
    DateTimeOffset? ValidUntil,
    string Chain,
    string? Problem,
    DateTimeOffset? RetryAt
)
{
    /// <summary>The directory URL of the ACME server that has issued it; null if none has, or if that is unknown.</summary>
    public string? Issuer { get; init; }

    public IReadOnlyDictionary<string, string> Labels
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, string>.Empty;
    } = ReadOnlyDictionary<string, string>.Empty;
}
