using System.CommandLine;
using Gantry.Backup.Archive;
using Gantry.Cli.Client;
using Gantry.Cli.Commands.Apps.Projects;
using Gantry.Cli.Commands.Cluster.Administration;
using Gantry.Cli.Commands.Data.Volumes;
using Gantry.Cli.Output;
using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Compose.Values;
using Gantry.Model.Api;
using Gantry.Model.Backups;

namespace Gantry.Cli.Commands.Data.Backups;

/// <summary><c>gantry backup …</c></summary>
internal static class BackupCommands
{
    private static readonly TimeSpan NoteInterval = TimeSpan.FromSeconds(15);

    /// <summary>The server may have to read repositories that it does not know yet.</summary>
    public static readonly TimeSpan CatalogTimeout = TimeSpan.FromMinutes(5);

    public static Command Create(SharedArguments shared) =>
        new Command("backup", "Make, test and restore the backups of volumes and of the cluster").With(
            CreateLs(shared),
            CreateRun(shared),
            BackupRestoreCommands.CreateRestore(shared),
            BackupRestoreCommands.CreateCat(shared),
            BackupVerifyCommand.Create(shared),
            CreateHold(shared, new("pin", "Keep backups of volumes from expiring"), BackupApi.Pin),
            CreateHold(shared, new("unpin", "Let pinned backups expire"), BackupApi.Unpin),
            CreateHold(
                shared,
                new("accept-shrink", "Accept that the data has shrunk after these backups, and let them expire"),
                BackupApi.AcceptShrink
            ),
            CreateRm(shared),
            CreateConfigure(shared),
            CreateKey(shared)
        );

    public static Command CreateLs(SharedArguments shared) =>
        SharedArguments
            .CreateListCommand("List the backups of the cluster and of volumes, oldest first")
            .WithListOptions(shared, canTruncate: false)
            .WithAction(shared, async (context, ct) =>
            {
                var printer = context.CreateListPrinter(DefineTable());
                var list = await context.Api.CallAsync(BackupApi.List, CatalogTimeout, ct);
                printer.Print(list);
                foreach (var part in list.Missing ?? [])
                    context.Printer.WriteWarning(part.Reason);
                return list.Missing is null ? ExitCode.Ok : ExitCode.Partial;
            });

    public static Command CreateRun(SharedArguments shared)
    {
        var command = new Command(
            "run",
            "Run a scheduled backup now, wait for it to finish, and print its ID or location"
        );
        var service = command.Declare(
            new Argument<string?>("NAME")
            {
                Description =
                    "A service, or a stack to save all its volumes at one moment (default: the state of the cluster, without volumes)",
                Arity = ArgumentArity.ZeroOrOne,
            }
        );
        var noPin = command.AddFlag("--no-pin", "Let the backup of volumes expire like a scheduled one");
        return command.WithAction(shared, async (context, ct) =>
        {
            var name = context.Get(service) is { } given
                ? (await new ProjectLocator(context, isChange: true).QualifyAsync(given, ct)).Name
                : BackupStatus.Cluster;
            var first = await context.Api.CallAsync(
                BackupApi.Run.Bind(new RunBackupRequest(name, context.Get(noPin))),
                ct
            );
            var names = first.Requested ?? [name];
            var status = await WaitForBackupsAsync(context, names, ct);
            PrintResults(context.Printer, status, names);
            if (context.Get(service) is null)
                context.Printer.WriteNote(
                    "This backup has the cluster's state, but no volume. For those, run: gantry backup run STACK"
                );
            return ExitCode.Ok;
        });
    }

    private static Task<ClusterStatus> WaitForBackupsAsync(
        CommandContext context,
        IReadOnlyList<string> names,
        CancellationToken ct
    )
    {
        var bar = new TransferBar(context.Printer);
        var startedAt = context.Time.GetTimestamp();
        var nextNote = NoteInterval;
        return ClusterStatusCommand.WaitAsync(
            context,
            status =>
            {
                var running = status.Backups.FirstOrDefault(b => names.Contains(b.Name) && b.IsInProgress);
                bar.Show(running?.Progress);
                if (running is null)
                    return true;

                // Without a terminal there is no bar. Standard output has only the IDs, for scripts.
                var elapsed = context.Time.GetElapsedTime(startedAt);
                if (!context.Printer.IsTerminal && elapsed >= nextNote)
                {
                    var copied = running.Progress is { } progress ? $": {TransferBar.FormatAmount(progress)}" : "";
                    context.Printer.WriteNote(
                        $"The backup of {running.Name} is still running after {AgeFormatter.FormatShort(elapsed)}{copied}."
                    );
                    nextNote = elapsed + NoteInterval;
                }

                return false;
            },
            ct
        );
    }

    public static Command CreateKey(SharedArguments shared)
    {
        var command = new Command(
            "key",
            "Print the recovery key, which decrypts all backups of the cluster. Keep it outside the cluster, and apart from the backups"
        );
        var rotate = command.AddFlag(
            "--rotate",
            "Replace the key first. Within minutes, the stored backups open with the new key instead of the old one"
        );
        return command.WithAction(shared, async (context, ct) =>
        {
            var request = context.Get(rotate) ? BackupApi.RotateRecoveryKey : BackupApi.ExportRecoveryKey;
            var key = (await context.Api.CallAsync(request, ct)).Key;
            context.Printer.WriteLine(key);
            if (context.Get(rotate))
                await UpdateSavedKeyAsync(context, key, ct);
            if (context.Get(rotate))
                context.Printer.WriteNote(
                    "Keep the old key for the backups that you have downloaded, and for as long as 'gantry cluster status' lists others that need it."
                );
            return ExitCode.Ok;
        });
    }

    public static Command CreateConfigure(SharedArguments shared)
    {
        var command = new Command("configure", "Change the schedule, retention and storage of backups");
        var schedule = command.AddText(
            "--schedule",
            "CRON",
            "When to back up the cluster: a cron expression in UTC, or 'off' (default: once an hour)"
        );
        var keep = command.AddNumber(
            "--keep",
            "COUNT",
            $"Number of cluster backups to keep (default {BackupSettings.DefaultKeep})"
        );
        var volumes = command.AddText(
            "--volumes",
            "CRON",
            "When to back up the volumes that no x-gantry.backup saves, with a short pause: a cron expression in UTC, or 'off' (default: local volumes, at 03:00)"
        );
        var rate = command.AddText(
            "--rate-limit",
            "SIZE",
            "Bytes a second that each volume backup may upload, such as 10m; 0 for no limit (default)"
        );
        var s3 = command.AddText(
            "--s3",
            "URL",
            "Upload cluster and volume backups to s3://BUCKET/PREFIX, or 'off'. The manager tests and stores the access key"
        );
        var endpoint = command.Declare(VolumeBackupCommands.CreateEndpointOption());
        return command.WithAction(shared, async (context, ct) =>
        {
            var request = new BackupSettingsRequest(
                context.Get(schedule),
                context.Get(keep),
                RemoveS3: context.Get(s3) == BackupSettings.Off,
                VolumeSchedule: context.Get(volumes),
                UploadBytesPerSecond: context.Get(rate) is not { } size
                    ? null
                    : ByteSizeParser.Parse(size)
                        ?? throw CliException.CreateUsageError(
                            $"--rate-limit must be a size such as 10m, but it is '{size}'."
                        )
            );
            if (context.Get(s3) is { } url and not BackupSettings.Off)
            {
                var (location, credentials) = S3Environment.Read(
                    url,
                    context.Get(endpoint),
                    context.Environment.Variable
                );
                request = request with { S3 = location, Credentials = credentials };
            }
            else if (context.IsGiven(endpoint))
            {
                throw CliException.CreateUsageError("--endpoint-url needs --s3 with a URL.");
            }

            if (request == new BackupSettingsRequest())
                throw CliException.CreateUsageError(
                    "No changes given.",
                    "Run gantry backup configure --help to see the options."
                );
            await context.Api.SendAsync(BackupApi.Configure.Bind(request), ct);
            ClusterStatusCommand.Print(context, await ClusterStatusCommand.ReadAsync(context, ct));
            return ExitCode.Ok;
        });
    }

    // A restore would otherwise find only the old key there.
    private static async Task UpdateSavedKeyAsync(CommandContext context, string key, CancellationToken ct)
    {
        var (folder, cluster) = (
            new RecoveryKeyFolder(context.Environment),
            (await context.Api.CallAsync(ClusterApi.Get, ct)).Id
        );
        if (folder.Has(cluster))
            context.Printer.WriteNote($"The new key is saved in {folder.Save(cluster, RecoveryKey.TryParse(key)!)}.");
    }

    private static Argument<string[]> CreateIdsArgument() =>
        new("ID") { Description = "IDs of backups of volumes", Arity = ArgumentArity.OneOrMore };

    private static Command CreateHold(SharedArguments shared, Command command, ApiRoute<BackupFileItem> route)
    {
        var ids = CreateIdsArgument();
        return command
            .With(ids)
            .WithAction(shared, (context, ct) => ChangeEachAsync(context, context.Get(ids), route, ct));
    }

    private static Task<int> ChangeEachAsync(
        CommandContext context,
        string[] ids,
        ApiRoute<BackupFileItem> route,
        CancellationToken ct
    ) =>
        PerObjectCommandRunner.RunAsync(
            context,
            ids,
            async id =>
            {
                await context.Api.SendAsync(route.Bind(id), ct);
                context.Printer.WriteLine(id);
                return ExitCode.Ok;
            },
            ct
        );

    /// <exception cref="CliException">One of the backups has failed.</exception>
    private static void PrintResults(Printer printer, ClusterStatus status, IReadOnlyList<string> names)
    {
        var good = status.Backups.Where(b => names.Contains(b.Name) && b.Problem is null).ToList();
        foreach (var location in good.SelectMany(backup => backup.Locations))
            printer.WriteLine(location);
        ClusterStatusCommand.WarnAboutKey(printer, status);
        foreach (var warning in good.Select(backup => backup.Warning).OfType<string>().Distinct())
            printer.WriteWarning(warning);
        if (good.FindAll(backup => backup.IsOnSameMachine) is [_, ..] exposed)
            printer.WriteWarning(
                ClusterStatusCommand.DescribeSameMachine(string.Join(", ", exposed.Select(b => b.Name)))
            );
        var failures =
            from name in names.Except(good.Select(backup => backup.Name))
            let problem = status.Backups.FirstOrDefault(backup => backup.Name == name)?.Problem
            select $"The backup of {name} failed. {problem ?? "Its x-gantry.backup was removed."}";
        if (good.Count < names.Count)
            throw new CliException(ExitCode.Error, string.Join(' ', failures));
    }

    private static Command CreateRm(SharedArguments shared)
    {
        var ids = CreateIdsArgument();
        return new Command("rm", "Remove backups of volumes. In S3, their space is freed within a day")
            .With(ids, shared.Common.Yes)
            .WithAction(shared, async (context, ct) =>
            {
                var question = $"Remove backup {string.Join(", ", context.Get(ids))}?";
                if (
                    !await ChangeEffects.ConfirmAsync(
                        context,
                        context.Get(ids).Select(BackupApi.Remove.Bind),
                        question,
                        ct
                    )
                )
                    return ExitCode.Error;
                return await ChangeEachAsync(context, context.Get(ids), BackupApi.Remove, ct);
            });
    }

    private static TableDefinition<BackupFileItem> DefineTable() =>
        new(
            ApiJsonContext.Default.BackupFileItem,
            file => file.Backup?.Id ?? file.Location,
            file => file.Backup?.Id ?? file.Location,
            [
                new("ID", (file, _) => file.Backup?.Id ?? "-"),
                new("NAME", (file, _) => file.Name),
                new("CREATED", (file, cell) => AgeFormatter.FormatAgo(cell.Now, file.CreatedAt)),
                new("VOLUMES", (file, _) => string.Join(", ", GetVolumes(file).DefaultIfEmpty("-"))),
                new("MOMENT", (file, _) => FormatMoment(file.Backup)),
                new("SIZE", (file, _) => ByteSizeFormatter.Format(file.Bytes)),
                new("ADDED", (file, _) =>
                    ByteSizeFormatter.Format(file.Backup?.Snapshots.Sum(s => s.AddedBytes) ?? file.Bytes)
                ),
                new("LAST RESTORED", (file, cell) => FormatDrill(file.Backup?.Drill, cell.Now)),
                new("KEPT", (file, _) => string.Join(", ", file.DescribeHolds().DefaultIfEmpty("-"))),
                new("LOCATION", (file, _) => file.Location + (file.IsOnSameMachine ? " (same machine)" : "")),
            ],
            new Dictionary<string, FilterKeyDefinition<BackupFileItem>>
            {
                ["name"] = new(file => [file.Name]),
                ["volume"] = new(file => [.. GetVolumes(file)]),
            }
        )
        {
            OptionalColumns = ["ADDED", "MOMENT", "LOCATION", "KEPT", "LAST RESTORED", "VOLUMES"],
        };

    private static IEnumerable<string> GetVolumes(BackupFileItem file) =>
        file.Backup?.Snapshots.Select(snapshot => snapshot.Volume) ?? [];

    private static string FormatMoment(VolumeBackup? backup) =>
        backup is null ? "-"
        : backup.IsOfStackMoment ? "stack"
        : "separate";

    private static string FormatDrill(DrillResult? drill, DateTimeOffset now) =>
        drill switch
        {
            null => "-",
            { Problem: not null } => $"failed {AgeFormatter.FormatAgo(now, drill.At)}",
            _ => ClusterStatusCommand.FormatRestore(drill.At, drill.Duration, now),
        };
}
