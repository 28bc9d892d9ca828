using System.Net.Security;
using Grpc.Core;

namespace Gantry.Store.Etcd;

/// <summary>How to reach the etcd cluster that holds the store.</summary>
/// <param name="Endpoints">The client URLs of its members; at least one.</param>
/// <param name="Prefix">All keys of the store begin with this, followed by a slash.</param>
internal sealed record EtcdSettings(IReadOnlyList<Uri> Endpoints, string Prefix)
{
    /// <summary>Called for each new connection, so that renewed certificates take effect.</summary>
    public Func<SslClientAuthenticationOptions> CreateTlsOptions { get; init; } = static () => new();

    /// <summary>Carries the requests instead of a gRPC channel to the endpoints; null for such a channel.</summary>
    public CallInvoker? Invoker { get; init; }

    /// <summary>How long a request is retried, on one member after the other.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The socket of the member that this manager runs itself; null if somebody else runs etcd.</summary>
    public string? SocketPath { get; private init; }

    /// <summary>The term of <see cref="EtcdElection"/> during which writes succeed; 0 without an election.</summary>
    public long Term { get; init; }

    /// <summary>Reads the member's own copy, which needs no quorum and may be outdated, and refuses all writes.</summary>
    public bool IsReadOnly { get; init; }

    public static EtcdSettings FromSocket(string path, TimeSpan timeout) =>
        new([new Uri("http://localhost")], "/gantry") { SocketPath = path, Timeout = timeout };

    public string DescribeForeignStore() =>
        $"{this} does not hold the store of this manager: it was erased, or a restored manager has replaced this one. Check the endpoints and the prefix. If the store is gone, restore a backup.";

    public string DescribeLostChanges() =>
        $"{this} has lost changes of this manager, perhaps because it was restored from a snapshot. Restore a cluster backup with 'gantry server --restore'.";

    public override string ToString() =>
        SocketPath is not null
            ? "the etcd member of this manager"
            : $"etcd at {string.Join(", ", Endpoints.Select(endpoint => endpoint.Authority))} (prefix {Prefix})";
}
