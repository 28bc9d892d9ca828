using Gantry.Model.Managers;
using Gantry.Store;
using Gantry.Store.Etcd;

namespace Gantry.Nodes.Replication;

/// <summary>The etcd of one of several managers: a member that it runs itself, or a cluster that the user runs.</summary>
internal interface IManagerEtcd : IAsyncDisposable
{
    EtcdSettings Settings { get; }

    EtcdElection Election { get; }

    /// <summary>Null if the user runs etcd: Gantry then never changes its members.</summary>
    EtcdAdminClient? Admin { get; }

    ManagerMembership Membership { get; }

    TimeSpan ElectionTimeout => Membership.Group.ElectionTimeout;

    /// <summary>About half a second old.</summary>
    EtcdMemberStatus Status { get; }

    /// <summary>Whether this manager runs the member that leads etcd.</summary>
    /// <exception cref="EtcdRequestException">The member does not respond.</exception>
    Task<bool> IsLeaderAsync(CancellationToken ct);

    /// <summary>Checks that the store is still the one of this manager, before the manager ends another's term.</summary>
    /// <exception cref="StoreOpenException">It is not.</exception>
    /// <exception cref="EtcdRequestException">etcd has no quorum.</exception>
    Task EnsureCanLeadAsync(CancellationToken ct);

    /// <returns>The metrics of this manager's member, in the Prometheus text format; empty if there are none.</returns>
    Task<string> ReadMetricsAsync(CancellationToken ct);
}
