using System.CommandLine;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Settings;

namespace Gantry.Cli.Commands.Cluster.Administration;

/// <summary><c>gantry cluster resume-copy</c></summary>
internal static class ResumeCopyCommand
{
    public static Command Create(SharedArguments shared) =>
        new Command("resume-copy", $"Resume the {ClusterCopy.PausedWork} of a cluster that was restored with --as-copy")
            .With(shared.Common.Yes)
            .WithAction(shared, async (context, ct) =>
            {
                if (!await ChangeEffects.ConfirmAsync(context, [BackupApi.ResumeCopy], "Resume the copy?", ct))
                    return ExitCode.Error;
                await context.Api.CallAsync(BackupApi.ResumeCopy, ct);
                context.Printer.WriteLine(
                    "The copy is resumed. Jobs and git sources stay paused until 'gantry cron resume' and 'gantry source resume'."
                );
                return ExitCode.Ok;
            });
}
