using System.CommandLine;
using Gantry.Cli.Commands.Access.Users;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Cluster.Administration;

/// <summary><c>gantry cluster confirm-restore</c></summary>
internal static class ConfirmRestoreCommand
{
    public static Command Create(SharedArguments shared)
    {
        var command = new Command(
            "confirm-restore",
            "Let a manager that was restored from a backup take over the nodes. Containers that are not in the backup are removed"
        );
        var force = command.AddFlag(
            "--force",
            "Confirm although some nodes have not reported. Their tasks are replaced on other nodes"
        );
        return command
            .With(shared.Common.Yes)
            .WithAction(shared, async (context, ct) =>
            {
                ClusterStatusCommand.PrintDifferences(context.Printer, await ConfirmAsync(isDryRun: true));
                context.Printer.Flush();
                if (
                    !context.Get(shared.Common.Yes)
                    && !await ConfirmationPrompt.ConfirmAsync(
                        context.Printer,
                        "Return the cluster to the state of the backup?",
                        ct
                    )
                )
                    return ExitCode.Error;
                await ConfirmAsync(isDryRun: false);
                await ClusterStatusCommand.WaitAsync(context, status => status.Restore is null, ct);
                context.Printer.WriteLine("The restore is complete.");
                await CredentialCommands.WarnAboutRestoredAsync(context, ct);
                return ExitCode.Ok;

                Task<RestoreItem> ConfirmAsync(bool isDryRun)
                {
                    var request = BackupApi
                        .ConfirmRestore.Bind(new ConfirmRestoreRequest(context.Get(force)))
                        .AsDryRun(isDryRun);
                    return context.Api.CallAsync(request, ct);
                }
            });
    }
}
