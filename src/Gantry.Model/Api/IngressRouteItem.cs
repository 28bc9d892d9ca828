using Gantry.Model.Certificates;
using Gantry.Model.Ingress;

namespace Gantry.Model.Api;

/// <summary>A host and path that a service answers.</summary>
/// <param name="Route">For example <c>app.example.com/api</c>; <c>*/</c> is every host and path.</param>
/// <param name="Service">Full name.</param>
/// <param name="IsPaused">Requests wait.</param>
/// <param name="Options">As in the file.</param>
/// <param name="Backends">Addresses and ports of the tasks that are ready.</param>
public sealed record IngressRouteItem(string Route, string Service, bool IsPaused, IngressRoute Options, IReadOnlyList<string> Backends)
{
    /// <summary>The stack of the service; null from an older server.</summary>
    public string? Stack { get; init; }
}

/// <summary>A certificate for requests from outside, without its private key.</summary>
/// <param name="Version">Counts renewals from 1; 0: there is none yet.</param>
/// <param name="Hosts">The names in it.</param>
/// <param name="ValidFrom">Null: there is none yet.</param>
/// <param name="ValidUntil">As <paramref name="ValidFrom"/>.</param>
/// <param name="Chain">The certificate and those between it and the root, PEM.</param>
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
    DateTimeOffset? RetryAt);

/// <summary>Body of <c>PUT /v1/certificates/{name}</c>.</summary>
/// <param name="Chain">The certificate first, then those between it and the root, PEM.</param>
/// <param name="Key">The private key, unencrypted, PEM.</param>
public sealed record PutCertificateRequest(string Chain, string Key);
