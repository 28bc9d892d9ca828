using Gantry.Model.Managers;
using Gantry.Store.Etcd;

namespace Gantry.Manager.Features.Cluster.Managers;

/// <summary>What the host knows about the manager in this process.</summary>
internal sealed record LocalManager
{
    /// <summary>Its API, <c>https://host:port</c>.</summary>
    public string Address { get; init; } = "";

    /// <inheritdoc cref="ManagerPing.PeerUrl"/>
    public string? PeerUrl { get; init; }

    /// <inheritdoc cref="ManagerPing.IsOnTrial"/>
    public bool IsOnTrial { get; init; }

    /// <summary>The term that it leads; 0 for a single manager.</summary>
    public long Term { get; init; }

    /// <summary>True if it has no leader, and serves its own copy of the state.</summary>
    public bool IsReadOnly => LeaderLostAt is not null;

    /// <summary>Its last contact with a leader, or its start; null if it leads.</summary>
    public DateTimeOffset? LeaderLostAt { get; init; }

    /// <summary>Whether the store is in an etcd that the user runs. The managers then need no majority.</summary>
    public bool HasExternalEtcd { get; init; }

    /// <summary>Null unless it <see cref="HasExternalEtcd"/>.</summary>
    public EtcdVersionProbe? EtcdVersions { get; init; }

    /// <summary>Null unless the managers run etcd themselves.</summary>
    public EtcdAdminClient? Etcd { get; init; }

    /// <summary>Null for a single manager.</summary>
    public ManagerGroup? Group { get; init; }

    public required IManagerQuorum Quorum { get; init; }
}
