using Gantry.Manager.Transport;
using Gantry.Model.Backups;
using Gantry.Model.Services;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.Backups;

/// <summary>Makes the plans due that a user has named. Pure.</summary>
internal static class BackupRequests
{
    /// <returns>The names of the plans.</returns>
    /// <exception cref="ApiProblemException">The name stands for none.</exception>
    public static List<string> RequestBackups(Transaction tx, string name, bool pins)
    {
        var used = BackupPlan.FindAll(tx.State).Select(plan => plan.Id).ToHashSet();
        var all = BackupPlan
            .FindForServices(tx.State, includesUnused: true)
            .Prepend(BackupPlan.CreateForCluster(tx.State))
            .ToList();
        var named = all.FindAll(plan => HasName(plan, name, used));
        if (tx.State.Services.FirstOrDefault(service => service.FullName == name) is { FileSpec.Backup: null } writer)
            named = [.. named.UnionBy(FindSaving(all, writer), plan => plan.Id)];
        var plans = named is [] ? all.FindAll(plan => plan.Service?.Stack == name) : named;
        if (plans is [])
            throw CreateNotFound(name);
        if (!plans.TrueForAll(plan => HasNothingToSave(tx.State, plan)))
            plans.RemoveAll(plan => HasNothingToSave(tx.State, plan));
        foreach (var status in plans.Select(plan => plan.Status))
        {
            tx.Put(
                status with
                {
                    IsOnDemand = status.IsOnDemand || !used.Contains(status.GetPlanId()),
                    StackRequest = named is [] ? status.Requests + 1 : status.StackRequest,
                }
            );
            tx.RequestRun(status.GetPlanId(), pins);
        }

        return plans.ConvertAll(plan => plan.Name);
    }

    /// <inheritdoc cref="RequestBackups"/>
    public static List<string> RequestDrill(Transaction tx, string name)
    {
        var backup = BackupPlan.FindAll(tx.State).FirstOrDefault(plan => plan.Name == name)
            ?? throw CreateNotFound(name);
        tx.RequestRun(backup.Id.ToDrill());
        return [name];
    }

    // A volume with several writers is saved with only one of them.
    private static IEnumerable<BackupPlan> FindSaving(List<BackupPlan> plans, Service writer) =>
        plans.Where(plan =>
            plan.Service is { } service
            && MountCoverage.GetSaved(service, plan.Policy!).Intersect(MountCoverage.GetWritten(writer)).Any()
        );

    private static bool HasName(BackupPlan plan, string name, HashSet<BackupPlanId> used) =>
        plan.Name == name || (plan.Service?.FullName == name && (used.Contains(plan.Id) || ReplacesDump(plan)));

    // A stopped service cannot make its dump.
    private static bool ReplacesDump(BackupPlan plan) =>
        plan.Service is { FileSpec.Backup.Dump: not null } service && VolumeBackupSource.IsIdle(service);

    private static bool HasNothingToSave(Snapshot state, BackupPlan plan) =>
        plan is { IsSuspended: true, Service: { } service }
        && VolumeBackupSource.FindAll(state, service, plan.Policy!) is [];

    private static ApiProblemException CreateNotFound(string name) =>
        ApiProblemFactory.CreateNotFound(
            $"Nothing is backed up under the name '{name}'. List the backups with 'gantry cluster status'."
        );
}
