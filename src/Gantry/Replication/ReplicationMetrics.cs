using System.Text;
using Gantry.Manager.Features.Telemetry;

namespace Gantry.Replication;

/// <summary>The metrics that each of several managers reports about itself.</summary>
internal static class ReplicationMetrics
{
    private static readonly string[] EtcdFamilies =
    [
        "etcd_server_apply_duration_seconds",
        "etcd_disk_wal_fsync_duration_seconds",
    ];

    public static async Task<string> ReadAsync(IManagerEtcd etcd, LeaderTracker tracker, CancellationToken ct)
    {
        var (text, status, leader) = (new StringBuilder(), etcd.Status, tracker.Leader);
        Append("is_leader", "gauge", "1 if this manager is the leader.", tracker.IsLeading ? 1 : 0);
        Append(
            "has_quorum",
            "gauge",
            "1 if this manager leads, or reaches the leader.",
            tracker.IsLeading || leader is not null ? 1 : 0
        );
        Append("leader_changes_total", "counter", "Number of terms. An orderly handover counts twice.", tracker.Term);
        Append("database_bytes", "gauge", "Size of this manager's database file.", status.DatabaseBytes);
        Append(
            "lag_entries",
            "gauge",
            "Number of changes by which this manager is behind the leader.",
            Math.Max(0, (leader?.Response.Etcd.AppliedIndex ?? 0) - status.AppliedIndex)
        );
        foreach (var line in (await etcd.ReadMetricsAsync(ct)).Split('\n'))
        {
            if (EtcdFamilies.Any(family => line.Contains(family, StringComparison.Ordinal)))
                text.Append(line).Append('\n');
        }

        return text.ToString();

        void Append(string name, string type, string help, double value) =>
            PrometheusMetricsFormatter.AppendFamily(text, $"gantry_manager_{name}", type, help, [("", value)]);
    }
}
