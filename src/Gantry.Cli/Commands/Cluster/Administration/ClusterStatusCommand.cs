using System.CommandLine;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Conditions;
using Gantry.Model.Settings;

namespace Gantry.Cli.Commands.Cluster.Administration;

/// <summary><c>gantry cluster status</c></summary>
internal static class ClusterStatusCommand
{
    private static readonly TimeSpan LeaderTimeout = TimeSpan.FromSeconds(30);

    public const string KeyWarning =
        "The recovery key is only on the manager. If its disk fails, no backup can be restored.";

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    public static Command Create(SharedArguments shared) =>
        new Command("status", "Show the managers, what is wrong, the latest backups, and the progress of a restore")
            .With(shared.Common.Output, shared.Common.Format)
            .WithAction(shared, async (context, ct) =>
            {
                var format = context.GetDocumentFormat();
                var status = await ReadAsync(context, ct);
                context.PrintDocument(
                    format,
                    status,
                    status.ClusterId,
                    static () => ApiJsonContext.Default.ClusterStatus,
                    _ => Print(context, status)
                );
                return ExitCode.Ok;
            });

    public static Task<ClusterStatus> ReadAsync(CommandContext context, CancellationToken ct) =>
        context.Api.CallAsync(ClusterApi.GetStatus, ct);

    /// <returns>The first status that meets the condition.</returns>
    public static async Task<ClusterStatus> WaitAsync(
        CommandContext context,
        Func<ClusterStatus, bool> condition,
        CancellationToken ct
    )
    {
        var ledAt = context.Time.GetTimestamp();
        while (true)
        {
            var status = await ReadAsync(context, ct);
            if (condition(status))
                return status;
            if (status.Conditions.FirstOrDefault(found => found.Type == ConditionType.QuorumLost) is not { } lost)
                ledAt = context.Time.GetTimestamp();
            else if (context.Time.GetElapsedTime(ledAt) > LeaderTimeout)
                throw new CliException(
                    ExitCode.Error,
                    "The managers have lost their quorum. The change continues when it is back.",
                    lost.Fix
                );
            await Task.Delay(PollInterval, context.Time, ct);
        }
    }

    /// <summary>Whether there are backups, or will be in S3, whose key nobody has saved.</summary>
    public static bool NeedsKeyExport(ClusterStatus status) =>
        !status.IsRecoveryKeyExported
        && (
            status.S3 is not null
            || status.Backups.Any(backup => (backup.LastSuccessAt ?? backup.LastDownloadAt) is not null)
        );

    public static void WarnAboutKey(Printer printer, ClusterStatus status)
    {
        printer.Flush();
        if (NeedsKeyExport(status))
            printer.WriteWarning($"{KeyWarning} Save the output of 'gantry backup key' elsewhere.");
    }

    /// <summary>Returns, for example, <c>6 hours ago, in 41 s</c>.</summary>
    public static string FormatRestore(DateTimeOffset at, TimeSpan duration, DateTimeOffset now) =>
        $"{AgeFormatter.FormatAgo(now, at)}, in {Math.Ceiling(duration.TotalSeconds):0} s";

    public static string DescribeSameMachine(string names) =>
        $"The backup of {names} is on the same machine as its data, and would be lost with it. Use S3 storage elsewhere: gantry backup configure --s3 URL";

    public static void PrintDifferences(Printer printer, RestoreItem restore)
    {
        foreach (var node in restore.SilentNodes)
            printer.WriteWarningLine($"Node {node} has not reported.");
        foreach (var difference in restore.Differences)
            printer.WriteWarningLine(difference);
    }

    public static void Print(CommandContext context, ClusterStatus status)
    {
        var (printer, now) = (context.Printer, context.Time.GetUtcNow());
        if (status.Managers.Count > 1)
            PrintManagers(printer, status);
        else
            printer.WriteLine(
                $"Cluster {status.ClusterId} has one manager: {status.Manager}, version {status.Version}."
            );
        if (status.Copy is { } copy)
            printer.WriteLine($"It is a copy of cluster {copy.Original}, whose backups it only reads.");
        if (status.Copy is { IsPaused: true })
            printer.WriteLine($"Its {ClusterCopy.PausedWork} are paused. To resume them: gantry cluster resume-copy");
        printer.WriteLine();
        if (status.Restore is { } restore)
        {
            printer.WriteLine(
                restore.IsSetBack
                    ? "The manager's data was set back to an earlier copy, which is treated as a backup. No task is started or replaced yet."
                    : $"Restoring a backup from {AgeFormatter.FormatAgo(now, restore.BackupCreatedAt)}. No task is started or replaced yet."
            );
            PrintDifferences(printer, restore);
            printer.WriteLine(
                restore.IsConfirmed
                    ? "Confirmed. Waiting for the containers that are not in the backup to stop."
                    : "To continue, run: gantry cluster confirm-restore"
            );
            return;
        }

        foreach (var condition in status.Conditions)
        {
            printer.WriteWarningLine($"{ConditionsCommand.FormatSubject(condition)}: {condition.Message}");
            printer.WriteLine($"  {condition.Fix}");
        }

        if (status.Conditions.Count > 0)
            printer.WriteLine();
        PrintBackups(printer, status, now);
        WarnAboutKey(printer, status);
    }

    private static void PrintManagers(Printer printer, ClusterStatus status)
    {
        var table = new TextTable(["MANAGER", "ROLE", "REACHABLE", "VERSION", "LAG", "DATABASE"]);
        foreach (var manager in status.Managers)
            table.Add([
                manager.Node,
                manager.Role,
                manager.IsReachable ? "yes" : "no",
                manager.Version ?? "-",
                manager.Lag is { } lag ? $"{lag}" : "-",
                manager.DatabaseBytes is { } bytes ? ByteSizeFormatter.Format(bytes) : "-",
            ]);
        printer.WriteTable(table);
        foreach (var manager in status.Managers.Where(m => m.Problem is not null))
            printer.WriteWarningLine($"{manager.Node}: {manager.Problem}");
        printer.WriteLine(status.DescribeTolerance());
    }

    private static void PrintBackups(Printer printer, ClusterStatus status, DateTimeOffset now)
    {
        var table = new TextTable(["BACKUP", "SCHEDULE", "KEEP", "LAST GOOD", "LAST RESTORED", "NEXT"]);
        foreach (var backup in status.Backups)
            table.Add([
                backup.Name,
                backup.Schedule,
                backup.AlsoKeeps is { } others ? $"{backup.Keep}, {others}" : $"{backup.Keep}",
                backup.LastSuccessAt is { } at ? AgeFormatter.FormatAgo(now, at) : "none yet",
                backup.Drill is { LastSuccessAt: { } restoredAt, Duration: { } duration }
                    ? FormatRestore(restoredAt, duration, now)
                    : "never",
                FormatNext(backup, now),
            ]);
        printer.WriteTable(table);
        WarnAboutBackups(printer, status.Backups);
        if (status.BackupsWithOldKey.Count > 0)
            printer.WriteWarningLine(
                $"Keep the old recovery key. These backups still need it: {string.Join(", ", status.BackupsWithOldKey)}."
            );
        if (status.UnsavedFolders.Count > 0)
            printer.WriteLine($"Host folders that are not saved: {string.Join(", ", status.UnsavedFolders)}.");
        printer.WriteLine();
        if (status.S3 is { } s3)
            printer.WriteLine($"Backups are uploaded to {s3.Url}.");
        else if (!status.Risks.Contains(ClusterRisk.LocalBackups))
            printer.WriteLine("Backups stay on the manager. To upload them, run: gantry backup configure --s3 URL");
        foreach (var risk in status.Risks)
            printer.WriteLine(risk.Format());
        if (status.Backups[0].LastDownloadAt is { } downloadedAt)
            printer.WriteLine($"A backup was downloaded {AgeFormatter.FormatAgo(now, downloadedAt)}.");
    }

    private static string FormatNext(BackupItem backup, DateTimeOffset now) =>
        backup switch
        {
            { IsInProgress: true } => "running",
            { NextAt: { } next } => next <= now ? "due" : $"in {AgeFormatter.Format(next - now)}".ToLowerInvariant(),
            _ => "none",
        };

    private static void WarnAboutBackups(Printer printer, IReadOnlyList<BackupItem> backups)
    {
        foreach (var backup in backups.Where(b => b.Problem is not null))
            printer.WriteWarningLine($"The last backup of {backup.Name} failed. {backup.Problem}");
        foreach (var warning in backups.Select(b => b.Warning).OfType<string>().Distinct())
            printer.WriteWarningLine(warning);
        foreach (var backup in backups.Where(b => b.Drill?.Problem is not null))
            printer.WriteWarningLine($"The last drill of {backup.Name} failed. {backup.Drill!.Problem}");
        if (backups.Where(b => b.IsOnSameMachine).Select(b => b.Name).ToList() is [_, ..] exposed)
            printer.WriteWarningLine(DescribeSameMachine(string.Join(", ", exposed)));
    }
}
