using System.Diagnostics.Metrics;
using Gantry.Manager.Features.Observe.Telemetry;
using Gantry.Store;

namespace Gantry.Nodes.Replication;

/// <summary>The metrics that each of several managers reports about itself.</summary>
internal static class ReplicationMetrics
{
    public static Meter CreateMeter(IManagerEtcd etcd, LeaderTracker leadership)
    {
        var meter = new Meter(ManagerMetrics.SourceName);
        new MetricSeries<LeaderTracker>(meter, () => [leadership], _ => [])
            .AddGauge("gantry_manager_is_leader", "1 if this manager is the leader.", tracker =>
                tracker.IsLeading ? 1 : 0
            )
            .AddGauge("gantry_manager_has_quorum", "1 if this manager leads, or reaches the leader.", tracker =>
                tracker.IsLeading || tracker.Leader is not null ? 1 : 0
            )
            .AddCounter(
                "gantry_manager_leader_changes_total",
                "Number of terms. An orderly handover counts twice.",
                tracker => tracker.Term
            )
            .AddGauge("gantry_manager_database_bytes", "Size of this manager's database file.", _ =>
                etcd.Status.DatabaseBytes
            )
            .AddGauge(
                "gantry_manager_lag_entries",
                "Number of changes by which this manager is behind the leader.",
                tracker => Math.Max(0, (tracker.Leader?.Response.Etcd.AppliedIndex ?? 0) - etcd.Status.AppliedIndex)
            );
        return meter;
    }
}
