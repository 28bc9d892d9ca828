using Gantry.Manager.Transport;
using Gantry.Model.Backups;
using Gantry.Model.Stacks;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.Backups;

/// <summary>Requests the backups that releases wait for, and records how they have ended. Pure.</summary>
internal static class UpgradeBackupRequests
{
    public static void Advance(Transaction tx, DateTimeOffset now)
    {
        foreach (var stack in tx.State.Stacks.ToList())
        {
            if (stack.UpgradeBackup is not { EndedAt: null } awaited)
                continue;
            var next = awaited.Requests is null ? Request(tx, stack, awaited, now) : Follow(tx.State, awaited, now);
            if (next != awaited)
                tx.Put(stack with { UpgradeBackup = next });
        }
    }

    private static UpgradeBackup Request(Transaction tx, Stack stack, UpgradeBackup awaited, DateTimeOffset now)
    {
        SortedDictionary<string, int> requests = new(StringComparer.Ordinal);
        try
        {
            foreach (var service in awaited.Services)
            {
                foreach (var plan in BackupRequests.RequestBackups(tx, $"{stack.Name}_{service}", pins: false))
                {
                    var status = tx.State.GetBackupStatus(BackupPlanId.Parse(plan));
                    tx.Put(status with { UpgradeRequest = status.Requests });
                    requests[plan] = status.Requests;
                }
            }
        }
        catch (ApiProblemException ex)
        {
            return awaited with { EndedAt = now, Problem = ex.Message };
        }

        return awaited with
        {
            Requests = requests,
        };
    }

    private static UpgradeBackup Follow(Snapshot state, UpgradeBackup awaited, DateTimeOffset now)
    {
        var isComplete = true;
        foreach (var (plan, request) in awaited.Requests!)
        {
            if (state.FindBackupStatus(BackupPlanId.Parse(plan)) is not { } status)
                return awaited with { EndedAt = now, Problem = $"{plan} is no longer backed up." };
            if (status.IsRunning || status.StartedRequests < request)
                isComplete = false;
            else if (status.Problem is { } problem)
                return awaited with { EndedAt = now, Problem = problem };
        }

        return isComplete ? awaited with { EndedAt = now } : awaited;
    }
}
