using Gantry.Manager.Features.Backups;
using Gantry.Manager.Features.Restore;
using Gantry.Manager.State;
using Gantry.Manager.Transport;
using Gantry.Model.Api;

namespace Gantry.Manager.Features.Cluster;

/// <summary>The API route for the state of the manager and its backups.</summary>
internal sealed class ClusterStatusRoutes(ControlApiDependencies api, RecoveryKeyFile recoveryKey) : IApiRoutes
{
    public void Map(ApiRouteTable routes) =>
        routes.MapItem(
            "/v1/cluster/status",
            "Returns the manager, the results of backups, and the progress of a restore.",
            (_, state) => (Read(state), null),
            BackupJsonContext.Default.ClusterStatus
        );

    private ClusterStatus Read(Snapshot state)
    {
        var settings = state.GetBackupSettings();
        return new ClusterStatus(
            $"{state.Settings.ClusterId}",
            state.Nodes.FirstOrDefault(node => node.IsManager)?.Name ?? "",
            api.System.Version,
            [.. BackupPlan.FindAll(state).Select(plan => plan.ToItem(api.Time.GetUtcNow()))],
            recoveryKey.HasKey(settings.ExportedKeyId),
            settings.S3,
            RestoreComparison.Compare(state)
        );
    }
}
