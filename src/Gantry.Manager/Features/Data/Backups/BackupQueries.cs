using Gantry.Model.Backups;
using Gantry.Model.NodeOperations;
using Gantry.Model.Services;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.Backups;

/// <summary>Reads the records of backups. Settings and statuses exist only once they differ from their defaults.</summary>
internal static class BackupQueries
{
    extension(Snapshot state)
    {
        public BackupSettings GetBackupSettings() =>
            state.FindByName<BackupSettings>(BackupSettings.Name) ?? new BackupSettings();

        public BackupStatus GetBackupStatus(BackupPlanId id) =>
            state.FindBackupStatus(id) ?? new BackupStatus(id.ToString());

        public VolumeBackup? FindBackup(string id) => state.FindByName<VolumeBackup>(id);

        /// <summary>A repository is stored for as long as it has backups.</summary>
        public BackupRepository GetRepository(VolumeBackup backup) =>
            state.FindByName<BackupRepository>(backup.Repository)!;

        /// <returns>The service of this cluster that is the S3 storage; null if that is elsewhere.</returns>
        public Service? FindStorageService(S3Address? s3) =>
            s3 is not null
            && new Uri(s3.Endpoint) is var endpoint
            && (endpoint.IsLoopback || state.Nodes.Any(node => node.Address == endpoint.IdnHost))
                ? state.Services.FirstOrDefault(service =>
                    service.Spec.GetAllPorts().Any(port => port.Published == endpoint.Port)
                )
                : null;

        /// <summary>Returns the stacks that have backups of volumes, or may have.</summary>
        public List<string> GetBackedUpStacks() =>
            [
                .. BackupPlan
                    .FindForServices(state)
                    .Select(plan => plan.Stack!)
                    .Union(state.GetAll<BackupRepository>().Select(repository => repository.Stack)),
            ];

        /// <summary>Returns the operations that use the repository of a stack, or are about to.</summary>
        public IEnumerable<NodeOperation> FindRepositoryUsers(string? stack) =>
            state
                .GetAll<NodeOperation>()
                .Where(operation => operation.IsActive && stack is not null && operation.RepositoryStack == stack);
    }

    /// <summary>Has a repository checked, and the space of its removed backups freed, as soon as it is idle.</summary>
    public static void RequestCheck(this Transaction tx, string repository) =>
        tx.RequestRun(BackupPlanId.ForMaintenance(repository));

    /// <summary>Makes the plan due now.</summary>
    public static void RequestRun(this Transaction tx, BackupPlanId id, bool pins = false)
    {
        var status = tx.State.GetBackupStatus(id);
        tx.Put(
            status with
            {
                Requests = status.Requests + 1,
                PinnedRequest = pins ? status.Requests + 1 : status.PinnedRequest,
            }
        );
    }
}
