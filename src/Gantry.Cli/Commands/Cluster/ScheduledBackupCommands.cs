using System.CommandLine;
using Gantry.Cli.Client;
using Gantry.Cli.Commands.Volumes;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Backups;

namespace Gantry.Cli.Commands.Cluster;

/// <summary><c>gantry cluster backup ls</c>, <c>run</c> and <c>configure</c></summary>
internal static class ScheduledBackupCommands
{
    public static Command CreateLs(SharedArguments shared) =>
        SharedArguments
            .CreateListCommand("List the scheduled backups of the cluster and of volumes, oldest first")
            .WithListOptions(shared, canTruncate: false)
            .WithAction(shared, (context, ct) => context.ListAsync(BackupApi.List, DefineTable, ct));

    public static Command CreateRun(SharedArguments shared)
    {
        var service = new Argument<string?>("NAME")
        {
            Description = "Full name of a service with x-gantry.backup (default: cluster)",
            Arity = ArgumentArity.ZeroOrOne,
        };
        return new Command("run", "Run a scheduled backup now, wait for it to finish, and print its location")
            .With(service)
            .WithAction(shared, async (context, ct) =>
            {
                var name = context.Get(service) ?? BackupStatus.Cluster;
                await context.Api.SendAsync(BackupApi.Run.Bind(new RunBackupRequest(name)), ct);
                var status = await ClusterStatusCommand.WaitAsync(
                    context,
                    s => !s.Backups.Any(b => b.Name == name && b.IsInProgress),
                    ct
                );
                var backup = status.Backups.FirstOrDefault(b => b.Name == name);
                if (backup is not { Problem: null })
                    throw new CliException(
                        ExitCode.Error,
                        $"The backup of {name} failed. {backup?.Problem ?? "Its x-gantry.backup was removed."}"
                    );
                foreach (var location in backup.Locations)
                    context.Printer.WriteLine(location);
                ClusterStatusCommand.WarnAboutKey(context.Printer, status);
                return ExitCode.Ok;
            });
    }

    public static Command CreateConfigure(SharedArguments shared)
    {
        var schedule = TextOption.Create(
            "--schedule",
            "When to back up the cluster: a cron expression in UTC, or 'off' (default: once an hour)",
            "CRON"
        );
        var keep = new Option<int?>("--keep")
        {
            Description = $"Number of cluster backups to keep (default {BackupSettings.DefaultKeep})",
            HelpName = "COUNT",
        };
        var s3 = TextOption.Create(
            "--s3",
            "Upload cluster and volume backups to s3://BUCKET/PREFIX, or 'off'. The manager tests and stores the access key",
            "URL"
        );
        var endpoint = VolumeBackupCommands.CreateEndpointOption();
        return new Command("configure", "Change the schedule, retention and storage of backups")
            .With(schedule, keep, s3, endpoint)
            .WithAction(shared, async (context, ct) =>
            {
                var request = new BackupSettingsRequest(
                    context.Get(schedule),
                    context.Get(keep),
                    RemoveS3: context.Get(s3) == BackupSettings.Off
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
                        "Run gantry cluster backup configure --help to see the options."
                    );
                await context.Api.SendAsync(BackupApi.Configure.Bind(request), ct);
                ClusterStatusCommand.Print(context, await ClusterStatusCommand.ReadAsync(context, ct));
                return ExitCode.Ok;
            });
    }

    private static TableDefinition<BackupFileItem> DefineTable() =>
        new(
            ApiJsonContext.Default.BackupFileItem,
            file => file.Location,
            file => file.Location,
            [
                new("NAME", (file, _) => file.Name),
                new("CREATED", (file, cell) => AgeFormatter.FormatAgo(cell.Now, file.CreatedAt)),
                new("SIZE", (file, _) => ByteSizeFormatter.Format(file.Bytes)),
                new("LOCATION", (file, _) => file.Location),
            ],
            new Dictionary<string, FilterKeyDefinition<BackupFileItem>> { ["name"] = new(file => [file.Name]) }
        );
}
