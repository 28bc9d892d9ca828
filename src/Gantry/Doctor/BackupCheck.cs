using Gantry.Cli.Commands.Cluster.Administration;
using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.Model.Backups;

namespace Gantry.Doctor;

/// <summary>Checks that the cluster could be restored if its manager were lost. Pure.</summary>
internal static class BackupCheck
{
    private static readonly TimeSpan MaxDelay = TimeSpan.FromHours(1);

    public static IEnumerable<DoctorCheck> Evaluate(ClusterStatus status, DateTimeOffset now)
    {
        foreach (var backup in status.Backups)
            yield return Evaluate(backup, now);
        if (ClusterStatusCommand.NeedsKeyExport(status))
            yield return DoctorCheck.Warn("recovery key", ClusterStatusCommand.KeyWarning, "gantry backup key");
    }

    private static DoctorCheck Evaluate(BackupItem backup, DateTimeOffset now)
    {
        var name = $"backup of {backup.Name}";
        var age = backup.LastSuccessAt is { } at ? $"last good one {AgeFormatter.FormatAgo(now, at)}" : "none yet";
        if (backup.Problem is { } problem)
            return DoctorCheck.Fail(
                name,
                $"{problem} ({age})",
                $"Fix the cause, then run: gantry backup run {backup.Name}"
            );
        if (backup.Drill?.Problem is { } failure)
            return DoctorCheck.Fail(name, $"Its drill failed. {failure}", $"gantry backup verify {backup.Name}");
        if (!backup.IsInProgress && backup.NextAt < now - MaxDelay)
            return DoctorCheck.Warn(
                name,
                $"It is overdue, probably behind another backup ({age}).",
                "gantry cluster status"
            );
        return EvaluateProtection(backup, name, age);
    }

    private static DoctorCheck EvaluateProtection(BackupItem backup, string name, string age)
    {
        if (backup.Warning is { } warning)
            return DoctorCheck.Warn(name, $"{warning} ({age})", "gantry cluster status");
        if (backup.IsOnSameMachine)
            return DoctorCheck.Warn(
                name,
                $"It is on the same machine as its data ({age}).",
                "gantry backup configure --s3 URL"
            );
        if (backup is { Schedule: BackupSettings.Off, Name: BackupStatus.Cluster })
            return DoctorCheck.Warn(
                name,
                $"Scheduled backups are off ({age}).",
                "gantry backup configure --schedule @hourly"
            );
        return backup.LastSuccessAt is null
            ? DoctorCheck.Warn(name, "There is none yet.", $"gantry backup run {backup.Name}")
            : DoctorCheck.Pass(name, age);
    }
}
