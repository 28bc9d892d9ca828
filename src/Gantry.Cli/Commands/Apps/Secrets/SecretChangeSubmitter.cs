using System.CommandLine;
using Gantry.Cli.Commands.Apps.Deployments;
using Gantry.Cli.Output;
using Gantry.Client;
using Gantry.Model.Api;
using Gantry.Model.Secrets;

namespace Gantry.Cli.Commands.Apps.Secrets;

/// <summary>Makes a new version of a secret or config current, and waits for the updates of the services that use it.</summary>
internal sealed class SecretChangeSubmitter(CommandContext context, SecretKind kind)
{
    private readonly ChangeSubmitter _deployments = new(context);

    public static Option[] GetWaitOptions(SharedArguments shared) =>
        [shared.Common.Detach, shared.Common.Timeout.Option, shared.Common.Progress];

    public async Task<int> RunAsync(ApiRequest<SecretItem> change, CancellationToken ct)
    {
        _deployments.CheckOptions();
        var item = await ChangeEffects.SendAsync(context, change, ct);
        PrintVersion(item);
        if (!context.IsDryRun && !context.Get(context.Common.Detach))
            return await FollowAsync(item, ct);

        foreach (var restart in item.Restarts)
            context.Printer.WriteLine(
                restart.DeploymentId is { } id
                    ? $"Restarting {restart.Service}. Follow it with: gantry deployment watch {id.Value.Shown}"
                    : $"Would replace the tasks of {restart.Service}."
            );
        return ExitCode.Ok;
    }

    private void PrintVersion(SecretItem item)
    {
        var origin = item.RestoredVersion is { } restored ? $", with the value of version {restored}" : "";
        var consumers = item.UsedBy.Count > 0 ? $" Services that use it: {string.Join(", ", item.UsedBy)}." : "";
        context.Printer.WriteLine(
            $"{item.Name} {(context.IsDryRun ? "would be" : "is")} at version {item.Version}{origin}.{consumers}"
        );
        if (item is { Stack: { } stack, IsStored: false })
            context.Printer.WriteNote(
                $"The next deploy of stack {stack} replaces this value with the one from its files. To keep this value, also change it in these files. A secret can instead have `x-gantry: {{stored: true}}`."
            );
        context.Printer.Flush();
    }

    // The updates run side by side, and each has its own verdict. A failure of one must not hide that of another.
    private async Task<int> FollowAsync(SecretItem item, CancellationToken ct)
    {
        var code = ExitCode.Ok;
        SortedSet<string> failedStacks = new(StringComparer.Ordinal);
        foreach (var restart in item.Restarts)
        {
            try
            {
                if (
                    await _deployments.FollowAsync(restart.DeploymentId!.Value, restart.Stack, ct)
                    == ExitCode.Interrupted
                )
                    return ExitCode.Interrupted;
            }
            catch (CliException ex) when (ex.ExitCode is ExitCode.DeploymentFailed or ExitCode.Conflict)
            {
                context.Printer.WriteError(ex);
                code = ex.ExitCode;
                if (code == ExitCode.DeploymentFailed)
                    failedStacks.Add(restart.Stack);
            }
        }

        return failedStacks.Count > 0 ? throw CreateFailureError(item, failedStacks) : code;
    }

    private CliException CreateFailureError(SecretItem item, SortedSet<string> stacks)
    {
        var kindName = SecretKindNames.Format(kind);
        return new CliException(
            ExitCode.DeploymentFailed,
            $"Version {item.Version} of {kindName} {item.Name} is not applied in {(stacks.Count == 1 ? "stack" : "stacks")} {string.Join(", ", stacks)}.",
            $"It stays stored. To try again, set the same value again. To go back in every stack: gantry {kindName} rollback {item.Name}"
        );
    }
}
