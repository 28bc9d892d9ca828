using Gantry.Manager.Changes;
using Gantry.Model.Api;
using Gantry.Model.Backups;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.Backups;

/// <summary>Says what a change of backups does. Pure.</summary>
internal static class BackupReviews
{
    /// <param name="names">Those of the plans that it makes due.</param>
    public static ChangeReview ForRun(Snapshot state, IReadOnlyList<string> names, bool pins)
    {
        if (names is [BackupStatus.Cluster])
            return ChangeReview.Harmless("The state of the cluster is backed up now, without the volumes.");

        var paused = BackupPlan
            .FindForServices(state, includesUnused: true)
            .Where(plan =>
                names.Contains(plan.Name) && plan.Policy!.NeedsPause() && !VolumeBackupSource.IsIdle(plan.Service!)
            )
            .Select(plan => plan.Service!.FullName)
            .ToList();
        return ChangeReview.Harmless(
            $"The data of {Wording.List(names.Select(name => BackupPlanId.Parse(name).Target))} is backed up now.",
            paused is [] ? null : $"The containers of {Wording.List(paused)} are paused while their files are copied.",
            pins ? "The backup is pinned, so it does not expire." : null
        );
    }

    public static ChangeReview ForHold(VolumeBackup before, VolumeBackup after)
    {
        if (after.IsPinned)
            return ChangeReview.Harmless($"{Describe(after)} is pinned, and does not expire.");
        if (after.PrecedesShrink)
            return ChangeReview.Harmless($"{Describe(after)} is kept until the fall in size after it is accepted.");

        var effect = $"{Describe(after)} expires like any other, possibly with the next backup.";
        return before == after ? ChangeReview.Harmless(effect) : ChangeReview.Disruptive(effect);
    }

    public static ChangeReview ForRemoval(Snapshot state, VolumeBackup backup)
    {
        var volumes = Wording.List(backup.Snapshots.Select(snapshot => snapshot.Volume));
        var others = state
            .GetAll<VolumeBackup>()
            .Where(other => other.Id != backup.Id && other.HasSameVolumes(backup))
            .ToList();
        return ChangeReview.Destructive(
            backup.Id,
            $"{Describe(backup)} is deleted. This cannot be undone.",
            backup.IsPinned ? "It is pinned." : null,
            backup.PrecedesShrink ? "It is the last one from before the data has shrunk." : null,
            others is []
                ? $"It is the only backup that has exactly {volumes}."
                : $"Gantry keeps {Wording.Count(others.Count, "other backup")} of {volumes}. The newest is from {others.Max(other => other.CreatedAt):u}."
        );
    }

    public static ChangeReview ForSettings(Snapshot before, Snapshot after)
    {
        var (old, next) = (before.GetBackupSettings(), after.GetBackupSettings());
        var leavesStorage = old.S3 is not null && old.S3 != next.S3;
        var stopsBackups =
            (next.Schedule == BackupSettings.Off && old.Schedule != next.Schedule)
            || (next.GetVolumeSchedule() is null && old.GetVolumeSchedule() is not null);
        List<string> effects = [.. DescribeStorage(before, old, next), .. DescribeSchedules(old, next)];
        return new ChangeReview(
            leavesStorage || stopsBackups || next.Keep < old.Keep ? ChangeRisk.Disruption : ChangeRisk.None,
            effects is [] ? ["The settings of backups stay as they are."] : effects
        );
    }

    /// <summary>Returns the subject of a sentence.</summary>
    public static string Describe(VolumeBackup backup) =>
        $"Backup {backup.Id} of {backup.GetPlanId().Target} from {backup.CreatedAt:u}";

    private static IEnumerable<string> DescribeStorage(Snapshot before, BackupSettings old, BackupSettings next)
    {
        if (old.S3 == next.S3)
        {
            if (next.S3 is not null && old.SealedCredentials != next.SealedCredentials)
                yield return $"Backups go to {next.S3.Url} with the new access key.";
            yield break;
        }

        yield return next.S3 is { } s3
            ? $"New backups of the cluster and of volumes go to {s3.Url}."
            : $"New backups no longer go to {old.S3!.Url}. They stay on the manager, and are lost with it.";
        if (before.GetAll<VolumeBackup>().Any())
            yield return "The backups that exist are not copied to the new place.";
        if (next is { S3: not null, ExportedKeyId: null })
            yield return "Only the recovery key opens these backups if the manager is lost, and nobody has saved it yet.";
    }

    private static IEnumerable<string> DescribeSchedules(BackupSettings old, BackupSettings next)
    {
        if (old.Schedule != next.Schedule)
            yield return $"The state of the cluster is {FormatSchedule(next.Schedule)}.";
        if (old.VolumeSchedule != next.VolumeSchedule)
            yield return $"The volumes without a schedule of their own are {FormatSchedule(next.VolumeSchedule)}.";
        if (old.Keep != next.Keep)
            yield return $"The newest {next.Keep} backups of the cluster are kept, instead of {old.Keep}.";
        if (old.UploadBytesPerSecond != next.UploadBytesPerSecond)
            yield return next.UploadBytesPerSecond is { } rate
                ? $"Each backup of volumes uploads at most {ByteSizeFormatter.Format(rate)} a second."
                : "Backups upload without a rate limit.";
    }

    private static string FormatSchedule(string? schedule) =>
        schedule == BackupSettings.Off ? "no longer backed up" : $"backed up on the schedule {schedule}, in UTC";
}
