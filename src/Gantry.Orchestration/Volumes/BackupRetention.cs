using System.Globalization;
using Gantry.Model.Api;
using Gantry.Model.Backups;
using Gantry.Model.Services;
using Gantry.Model.Settings;
using Gantry.Model.Stacks;
using Gantry.Store;

namespace Gantry.Orchestration.Volumes;

/// <summary>Decides which backups a new one displaces. Pure. See decision 0069.</summary>
/// <remarks>
/// <list type="number">
/// <item>A backup displaces only those that it supersedes, in the same repository. A pinned one displaces none.</item>
/// <item>A backup of an empty volume never displaces one in which that volume has files.</item>
/// <item>The newest backup that has passed a drill is kept, whatever the policy says.</item>
/// <item>The backup from before an upgrade is kept for a week, and does not count meanwhile.</item>
/// <item>A backup is kept if any one rule of the policy keeps it.</item>
/// <item>A changed policy that no operator has deployed spares the earlier backups for a week, and the earlier policy goes on.</item>
/// </list>
/// </remarks>
internal static class BackupRetention
{
    /// <summary>Below this, a fall in size counts only if nothing is left. Lock and PID files vary a lot.</summary>
    private const long MinShrinkBytes = 4096;

    private const int MaxNamed = 10;

    private static readonly TimeSpan ChangeDelay = TimeSpan.FromDays(7);

    /// <param name="added">Its <see cref="VolumeBackup.Term"/> applies.</param>
    /// <param name="isApproved">See <see cref="IsApproved"/>.</param>
    /// <param name="lastRestore">The backups of the time that it undid are neither counted nor deleted.</param>
    public static List<VolumeBackup> FindExpired(
        IEnumerable<VolumeBackup> backups,
        VolumeBackup added,
        bool isApproved,
        ClusterRestore? lastRestore
    )
    {
        if (added is not { Term: { } term, IsPinned: false })
            return [];
        var isDelayed = !isApproved && added.CreatedAt < term.Since + ChangeDelay;
        var newestFirst = backups
            .Where(backup => backup.Id != added.Id && CanDisplace(added, backup, lastRestore))
            .OrderByDescending(backup => backup.CreatedAt)
            .Prepend(added)
            .ToList();
        var terms = isDelayed ? newestFirst.Select(backup => backup.Term).OfType<RetentionTerm>().Distinct() : [term];
        List<VolumeBackup> kept =
        [
            added,
            .. terms.SelectMany(applying => SelectKept(newestFirst, applying)),
            .. newestFirst.Where(HasPassedDrill).Take(1),
            .. newestFirst.Where(backup => isDelayed && backup.CreatedAt < term.Since),
        ];
        return [.. newestFirst.Except(kept)];
    }

    /// <summary>Whether an operator has deployed the service's present retention by hand.</summary>
    public static bool IsApproved(Snapshot state, Service service)
    {
        var newest = state.GetRevisions(service.Stack).LastOrDefault();
        if (newest is not { IsRetentionApproved: true, RollbackTo: null })
            return false;
        var term = GetTerm(service.FileSpec, now: default);
        return newest.Services.Any(spec => spec.Name == service.Name && GetTerm(spec, now: default) == term);
    }

    /// <returns>The last backup of the same data before this one, in its repository; null if there is none.</returns>
    public static VolumeBackup? FindPrevious(IEnumerable<VolumeBackup> backups, VolumeBackup added) =>
        FindPreviousAnywhere(backups.Where(other => other.Repository == added.Repository), added);

    /// <summary>Like <see cref="FindPrevious"/>, but also from before a change of the storage or of the leader.</summary>
    public static VolumeBackup? FindPreviousAnywhere(IEnumerable<VolumeBackup> backups, VolumeBackup added) =>
        backups
            .Where(other =>
                other.CreatedAt < added.CreatedAt
                && added.HasSameVolumes(other)
                && other.GetVersion().Lineage == added.GetVersion().Lineage
            )
            .MaxBy(other => other.CreatedAt);

    /// <returns>A sentence about a volume or dump that has lost more than half of its size; null if none has.</returns>
    public static string? DescribeShrink(VolumeBackup previous, VolumeBackup next)
    {
        foreach (var before in previous.Snapshots)
        {
            var after = next.Snapshots.FirstOrDefault(after =>
                after.Volume == before.Volume && HasShrunk(before, after)
            );
            if (after is not null)
                return $"{before.Volume} has shrunk from {ByteSizeFormatter.Format(before.Bytes)} in backup {previous.Id} to {ByteSizeFormatter.Format(after.Bytes)}.";
        }

        return null;
    }

    /// <summary>Names the backups that a deploy will delete by shortening their retention.</summary>
    public static IEnumerable<string> FindWarnings(Snapshot state, StackSpec stack, bool isApproved, DateTimeOffset now)
    {
        var backups = state.GetAll<VolumeBackup>().ToLookup(backup => backup.Service);
        var hasDefault = state.FindByName<BackupSettings>(BackupSettings.Name)?.GetVolumeSchedule() is not null;
        foreach (var spec in stack.Services.Where(spec => hasDefault || spec.Backup is not null))
        {
            var name = $"{stack.Name}_{spec.Name}";
            // An operator's deploy also ends the week of an earlier change.
            var wasApproved =
                !isApproved || (state.FindService(stack.Name, spec.Name) is { } service && IsApproved(state, service));
            var lost = FindLost(
                state,
                [.. backups[name].OrderByDescending(backup => backup.CreatedAt)],
                GetTerm(spec, now),
                wasApproved
            );
            if (lost.Count > 0)
                yield return DescribeLoss(name, lost, isApproved);
        }
    }

    private static string DescribeLoss(string service, List<VolumeBackup> oldestFirst, bool isApproved)
    {
        var when = isApproved ? "with" : "a week after";
        var ids = string.Join(", ", oldestFirst.Take(MaxNamed).Select(backup => backup.Id));
        var rest = oldestFirst.Count > MaxNamed ? $" and {oldestFirst.Count - MaxNamed} more" : "";
        return $"The retention of {service} deletes these backups {when} its next one: {ids}{rest}. The oldest is from {oldestFirst[0].CreatedAt:u}. To keep one: gantry backup pin ID";
    }

    private static bool HasShrunk(BackupSnapshot before, BackupSnapshot after) =>
        after.Bytes * 2 < before.Bytes && (after.Bytes == 0 || before.Bytes >= MinShrinkBytes);

    private static List<VolumeBackup> SelectKept(List<VolumeBackup> newestFirst, RetentionTerm term)
    {
        return
        [
            .. newestFirst.Take(term.Keep),
            .. TakeLastOfEach(term.Hourly, time => time.Ticks / TimeSpan.TicksPerHour),
            .. TakeLastOfEach(term.Daily, time => time.Date.Ticks),
            .. TakeLastOfEach(term.Weekly, time => ISOWeek.GetYear(time) * 100 + ISOWeek.GetWeekOfYear(time)),
            .. TakeLastOfEach(term.Monthly, time => time.Year * 100 + time.Month),
        ];

        IEnumerable<VolumeBackup> TakeLastOfEach(int count, Func<DateTime, long> getPeriod) =>
            newestFirst.DistinctBy(backup => getPeriod(backup.CreatedAt.UtcDateTime)).Take(count);
    }

    private static List<VolumeBackup> FindLost(
        Snapshot state,
        List<VolumeBackup> newestFirst,
        RetentionTerm term,
        bool wasApproved
    )
    {
        var lost = new List<VolumeBackup>();
        foreach (var last in newestFirst.DistinctBy(backup => (backup.CopyName, backup.Snapshots[0].Volume)))
        {
            if (last.Snapshots.Any(snapshot => state.IsOtherLineage(last, snapshot)))
                continue;
            var next = last with { Id = "", CreatedAt = term.Since, IsPinned = false, Drill = null };
            var expired = FindExpired(newestFirst, next with { Term = term }, isApproved: true, state.Settings.Restore);

            // A full series loses backups at every run.
            var expiredAnyway = FindExpired(newestFirst, next, wasApproved, state.Settings.Restore);
            if (expired.Except(expiredAnyway).Any())
                lost.AddRange(expired);
        }

        return [.. lost.OrderBy(backup => backup.CreatedAt)];
    }

    private static RetentionTerm GetTerm(ServiceSpec spec, DateTimeOffset now) =>
        RetentionTerm.Continue(previous: null, spec.Backup ?? VolumeBackupPolicy.Default, now);

    private static bool CanDisplace(VolumeBackup added, VolumeBackup other, ClusterRestore? lastRestore) =>
        added.Repository == other.Repository
        && added.HasSameVolumes(other)
        && !(added.CreatedAt < other.GetUpgradeHold())
        && other.GetVersion().IsSupersededBy(added.GetVersion())
        && lastRestore?.HasUndone(other.CreatedAt) is not true
        && GetVolumesWithFiles(other).SetEquals(GetVolumesWithFiles(added));

    private static bool HasPassedDrill(VolumeBackup backup) => backup.Drill is { Problem: null };

    private static HashSet<string> GetVolumesWithFiles(VolumeBackup backup) =>
        [.. backup.Snapshots.Where(snapshot => snapshot.Files > 0).Select(snapshot => snapshot.Volume)];
}
