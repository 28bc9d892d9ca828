using System.Net.Security;

namespace Gantry.Manager.State.Etcd;

/// <summary>How to reach the etcd cluster that holds the store.</summary>
/// <param name="Endpoints">The client URLs of its members; at least one.</param>
/// <param name="Prefix">All keys of the store begin with this, followed by a slash.</param>
internal sealed record EtcdSettings(IReadOnlyList<Uri> Endpoints, string Prefix)
{
    /// <summary>Called for each new connection, so that renewed certificates take effect.</summary>
    public Func<SslClientAuthenticationOptions> CreateTlsOptions { get; init; } = static () => new();

    /// <summary>How long a request is retried, on one member after the other.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(10);

    public override string ToString() =>
        $"etcd at {string.Join(", ", Endpoints.Select(endpoint => endpoint.Authority))} (prefix {Prefix})";
}
