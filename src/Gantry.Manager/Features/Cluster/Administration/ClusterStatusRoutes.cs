using Gantry.Client.Routes;
using Gantry.Manager.BlobStorage;
using Gantry.Manager.Features.Cluster.Managers;
using Gantry.Manager.Features.Data.Backups;
using Gantry.Manager.Features.Data.RestoreReview;
using Gantry.Manager.Features.Observe.Conditions;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Manager.Features.Cluster.Administration;

/// <summary>The API route for the state of the managers and their backups.</summary>
internal sealed class ClusterStatusRoutes(
    ServerRuntimeStatus server,
    MonotonicClock clock,
    RecoveryKeyFile recoveryKey,
    ManagerHealthTracker managers,
    ConditionReader conditions,
    BlobStore blobs
) : IApiRoutes
{
    public void Map(ApiRouteTable routes) =>
        routes.MapItem(
            ClusterApi.GetStatus,
            "Returns the managers, the results of backups, and the progress of a restore.",
            (_, state) => (Read(state), null)
        );

    private ClusterStatus Read(Snapshot state)
    {
        var settings = state.GetBackupSettings();
        return new ClusterStatus(
            $"{state.Settings.ClusterId}",
            state.Nodes.FirstOrDefault(node => node.Id == server.NodeId())?.Name ?? "",
            server.Version,
            [.. BackupPlan.FindAll(state).Select(plan => BackupItemMapper.ToItem(state, plan, clock.Wall.GetUtcNow()))],
            recoveryKey.HasKey(settings.ExportedKeyId),
            settings.S3,
            RestoreComparison.Compare(state, blobs.Contains)
        )
        {
            Conditions = conditions.Read(state),
            Risks = RiskFinder.Find(state),
            UnsavedFolders = [.. MountCoverage.ListHostFolders(state).Order(StringComparer.Ordinal)],
            BackupsWithOldKey = recoveryKey.ListOutdated(state),
            Copy = state.Settings.Copy,
            Managers = managers.ListManagers(state),
            HasExternalEtcd = managers.HasExternalEtcd,
        };
    }
}
