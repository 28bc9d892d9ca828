using System.Security.Cryptography;
using Gantry.Model.Json;

namespace Gantry.Model.Ingress;

/// <summary>Everything that the ingress of one node needs to know. Always complete.</summary>
public sealed record IngressConfig(IReadOnlyList<IngressBackendService> Services)
{
    public static readonly IngressConfig None = new([]);

    public IReadOnlyList<IngressCertificate> Certificates
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>The secrets with passwords that routes ask for.</summary>
    public IReadOnlyList<IngressBasicAuthSecret> Passwords
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Responses to the ACME challenges that validate a host.</summary>
    public IReadOnlyList<AcmeChallenge> Challenges
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>TCP ports that services publish themselves: the ingress leaves them alone.</summary>
    public IReadOnlyList<IngressPortConflict> PublishedPorts
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Set by the worker: the port for redirects to HTTPS. 0: there is none.</summary>
    public int HttpsPort { get; init; }

    /// <summary>
    /// Set by the worker: addresses of proxies in front of the ingress, CIDR. Only they may report the client's
    /// address.
    /// </summary>
    public IReadOnlyList<string> TrustedProxies
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Set by the worker: addresses that begin each connection with the PROXY protocol, CIDR. Null: none.</summary>
    public IReadOnlyList<string>? ProxyProtocolPeers { get; init; }

    /// <summary>Set by the worker. Null: <see cref="IngressLimits.Default"/>.</summary>
    public IngressLimits? Limits { get; init; }
}

/// <summary>A service with routes, and the addresses at which the node reaches its tasks.</summary>
/// <param name="Backends">Addresses of tasks in service, without ports.</param>
public sealed record IngressBackendService(
    string Stack,
    string Service,
    IReadOnlyList<IngressRoute> Routes,
    IReadOnlyList<string> Backends
)
{
    public string FullName => $"{Stack}_{Service}";

    /// <summary>If no container is ready: those that are restarting, for a node that reaches no manager. Otherwise null.</summary>
    public IReadOnlyList<string>? Fallbacks { get; init; }

    /// <summary>Requests wait until it is resumed.</summary>
    public bool IsPaused { get; init; }

    /// <summary>A task serves, or is about to. A request that reaches none waits for it, instead of failing.</summary>
    public bool ExpectsTask { get; init; }

    /// <summary>
    /// The ports that differ from the route's, by <see cref="FormatKey"/>: of tasks that still listen on its earlier port, and
    /// for a route that names none. Null: there are none.
    /// </summary>
    public IReadOnlyDictionary<string, int>? EarlierPorts { get; init; }

    /// <summary>Like <see cref="EarlierPorts"/>, during an update that changes the protocol of a route.</summary>
    public IReadOnlyDictionary<string, BackendProtocol>? EarlierProtocols { get; init; }

    /// <summary>
    /// The full names of the services that its <see cref="ForwardAuthPolicy"/>s ask, by the name in their address.
    /// Null: none.
    /// </summary>
    public IReadOnlyDictionary<string, string>? AuthServices { get; init; }

    public static string FormatKey(string backend, IngressRoute route) => $"{backend} {route.Claims.First()}";

    /// <summary>The port on which one of <see cref="Backends"/> answers a route.</summary>
    public int GetPort(string backend, IngressRoute route) =>
        EarlierPorts?.GetValueOrDefault(FormatKey(backend, route), route.Port) ?? route.Port;

    /// <summary>The protocol in which one of <see cref="Backends"/> answers a route.</summary>
    public BackendProtocol GetProtocol(string backend, IngressRoute route) =>
        EarlierProtocols?.GetValueOrDefault(FormatKey(backend, route)) ?? route.GetProtocol();
}

/// <summary>A certificate in the ingress configuration.</summary>
/// <param name="Version">Incremented at each renewal.</param>
/// <param name="Hosts">The hosts of the routes that serve this certificate.</param>
public sealed record IngressCertificate(string Name, int Version, IReadOnlyList<string> Hosts)
{
    /// <summary>
    /// Distinguishes this certificate from one that was removed and stored again, whose versions also start at 1.
    /// </summary>
    public string? Fingerprint { get; init; }

    /// <summary>
    /// The certificate, its intermediates and its private key, in PEM format. Null in the manager's message: the worker
    /// requests it separately.
    /// </summary>
    public string? Pem { get; init; }
}

/// <summary>The secret version that holds the passwords for basic authentication.</summary>
/// <param name="Secret">Full name.</param>
public sealed record IngressBasicAuthSecret(string Secret, int Version)
{
    /// <inheritdoc cref="IngressCertificate.Fingerprint"/>
    public string? Fingerprint { get; init; }

    /// <summary>
    /// Lines as written by <c>htpasswd</c>. Null in the manager's message: the worker requests it separately.
    /// </summary>
    [Masked(MaskRule.Message)]
    public string? Text { get; init; }
}

/// <summary>A published port that is unavailable to the ingress.</summary>
/// <param name="Service">Full name of the service that publishes the port.</param>
public sealed record IngressPortConflict(int Port, string Service);

/// <summary>The status that a node's ingress reports to its worker.</summary>
/// <param name="Config"><see cref="ComputeHash"/> the configuration in effect; empty: none yet.</param>
/// <param name="Program"><see cref="GetProgramIdentity"/> its executable.</param>
public sealed record IngressStatus(string Config, string Program)
{
    /// <summary>The query parameter that asks for <see cref="Backends"/>.</summary>
    public const string BackendsParameter = "backends";

    public IReadOnlyList<ServiceIngressTraffic> Traffic
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Only if they were asked for; otherwise null.</summary>
    public IReadOnlyList<BackendTraffic>? Backends { get; init; }

    /// <param name="config">The serialized configuration, exactly as it was sent.</param>
    public static string ComputeHash(ReadOnlySpan<byte> config) => Convert.ToHexStringLower(SHA256.HashData(config));

    /// <summary>Distinguishes one build of a program from another at the same path.</summary>
    public static string GetProgramIdentity(string path)
    {
        var file = new FileInfo(path);
        return file.Exists ? $"{path} {file.Length} {file.LastWriteTimeUtc.Ticks}" : path;
    }
}
