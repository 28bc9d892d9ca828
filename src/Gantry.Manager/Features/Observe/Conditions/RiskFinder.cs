using Gantry.Manager.Features.Data.Backups;
using Gantry.Model.Conditions;
using Gantry.Model.Notifications;
using Gantry.Store;

namespace Gantry.Manager.Features.Observe.Conditions;

/// <summary>Finds the protections that a cluster lacks, and that nobody has declined. Pure. See decision 0096.</summary>
internal static class RiskFinder
{
    public static List<ClusterRisk> Find(Snapshot state)
    {
        // A cluster without a stack has nothing to lose, and a copy is only for a rehearsal.
        if (!state.Stacks.Any() || state.Settings.IsPausedCopy)
            return [];

        List<ClusterRisk> risks = [];
        if (state.GetBackupSettings().S3 is not { } s3 || state.FindStorageService(s3) is not null)
            risks.Add(ClusterRisk.LocalBackups);
        if (state.GetAll<NotificationChannel>().All(channel => channel.Type == ChannelTarget.Heartbeat))
            risks.Add(ClusterRisk.NoAlerts);
        return [.. risks.ExceptBy(state.Settings.AcceptedRisks ?? [], risk => risk.Name)];
    }
}
