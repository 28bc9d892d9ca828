using Gantry.Store.Etcd;
using Gantry.Model.Ids;
using Gantry.Model.Managers;

namespace Gantry.Manager.Features.Cluster.Managers;

/// <summary>What the host knows about the manager in this process. The defaults describe a single manager.</summary>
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

    /// <summary>Asks the quorum whether this manager still leads. Returns false if it does not, or cannot tell.</summary>
    public Func<Task<bool>> ConfirmLeadershipAsync { get; init; } = static () => Task.FromResult(true);

    /// <summary>Returns whether this manager can open a connection to the peer port of another.</summary>
    public Func<Uri, CancellationToken, Task<bool>> CanConnectAsync { get; init; } =
        static (_, _) => Task.FromResult(true);

    public Func<EtcdMemberStatus> GetEtcdStatus { get; init; } = static () => new();

    /// <inheritdoc cref="ManagerPing.DiskShare"/>
    public Func<double?> GetDiskShare { get; init; } = static () => null;

    /// <summary>Returns the path of etcd, for nodes that have none; null if this machine has none either.</summary>
    public Func<string?> FindEtcdBinary { get; init; } = static () => null;

    /// <summary>Returns why this manager cannot get further managers; null if it can.</summary>
    public Func<string?> FindPromotionProblem { get; init; } = static () => null;

    /// <summary>Returns each <see cref="SharedOption"/> that would change if the node with these options led.</summary>
    public Func<NodeId, IReadOnlyDictionary<string, string>, List<string>> FindOtherOptions { get; init; } =
        static (_, _) => [];

    /// <summary>Returns which loops of this process keep failing; null if none does.</summary>
    public Func<string?> FindLoopProblem { get; init; } = static () => null;

    /// <summary>Returns why it cannot save changes; null if it can.</summary>
    public Func<string?> FindStoreProblem { get; init; } = static () => null;
}
