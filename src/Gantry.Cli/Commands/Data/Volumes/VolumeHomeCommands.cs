using System.CommandLine;
using Gantry.Cli.Output;
using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Data.Volumes;

/// <summary><c>gantry volume use</c> and <c>gantry volume reset</c></summary>
internal static class VolumeHomeCommands
{
    // The node of a kept copy waits until the tasks of the volume have stopped.
    private static readonly TimeSpan ChangeTimeout = TimeSpan.FromMinutes(11);

    public static Command CreateUse(SharedArguments shared)
    {
        var volume = shared.CreateVolumeArgument();
        var node = shared.CreateNodeFilter("Node whose copy becomes the current one");
        var from = shared.CreateNodeOption(
            "--from",
            "Node whose copy it replaces, if the volume has separate data on several nodes"
        );
        var copy = TextOption.Create(
            "--copy",
            "Name of a kept or standby copy, as 'gantry volume ls' shows it",
            "NAME"
        );
        var command = new Command(
            "use",
            "Make another copy of a volume the current one. Its services restart on the node of that copy, and their present data is kept"
        );
        return command
            .With(volume, node, copy, from, shared.Common.Yes, shared.Common.DryRun)
            .WithAction(shared, async (context, ct) =>
            {
                var name = context.Get(volume);
                var request = new VolumeUseRequest(context.Get(node), context.Get(from), context.Get(copy));
                if (request is { Node: null, Copy: null })
                    throw CliException.CreateUsageError("Specify the copy to use with --node or --copy.");

                var chosen = (await context.Api.CallAsync(VolumeApi.List, ct))
                    .Items.Where(item => item.Name == name)
                    .SelectMany(item => item.Copies)
                    .FirstOrDefault(other =>
                        other.Name == (request.Copy ?? name) && other.Node == (request.Node ?? other.Node)
                    );
                var target = request.Node ?? chosen?.Node;
                var label =
                    $"the copy {(request.Copy is null ? "" : $"{request.Copy} ")}{(target is null ? "" : $"on {target}")}".TrimEnd();
                return await ChangeAsync(
                    context,
                    VolumeApi.Use.Bind(name, request),
                    $"Use {label} for volume {name}?",
                    $"Volume {name} {(context.IsDryRun ? "would use" : "now uses")} {label}.",
                    new VolumeServiceMonitor(context, name, target ?? ""),
                    ct
                );
            });
    }

    public static Command CreateReset(SharedArguments shared)
    {
        var volume = shared.CreateVolumeArgument();
        var node = shared.CreateNodeFilter(
            "Only give up the data of this node, if the volume has separate data on several nodes"
        );
        var command = new Command(
            "reset",
            "Give up the lost data of a volume, so that its services start with an empty one. Remaining copies are kept as stale copies"
        );
        return command
            .With(volume, node, shared.Common.Yes, shared.Common.DryRun)
            .WithAction(shared, (context, ct) =>
            {
                var name = context.Get(volume);
                return ChangeAsync(
                    context,
                    VolumeApi.Reset.Bind(name, new VolumeResetRequest(context.Get(node))),
                    $"Start the services of volume {name} without its data?",
                    $"Volume {name} {(context.IsDryRun ? "would be" : "was")} reset: the replicas that lost their data start with an empty volume.",
                    monitor: null,
                    ct
                );
            });
    }

    /// <summary>Makes a node's copy the current one, without asking.</summary>
    public static Task UseAsync(CommandContext context, string volume, string node, CancellationToken ct) =>
        context.Api.SendAsync(VolumeApi.Use.Bind(volume, new VolumeUseRequest(node)), ct);

    /// <summary>Asks on the terminal which copy to use, for each volume of a plan that has several.</summary>
    /// <returns>False if the user has not chosen.</returns>
    public static async Task<bool> ChooseCopiesAsync(
        CommandContext context,
        StackChangeResponse preview,
        CancellationToken ct
    )
    {
        foreach (var volume in preview.Plan.Volumes.Where(v => v.Candidates.Count > 0))
        {
            context.Printer.WriteLine(volume.Copies ?? volume.Note ?? "");
            context.Printer.WriteRaw(
                $"Which node's copy of {volume.Name} should be used? [{string.Join('/', volume.Candidates)}] "
            );
            context.Printer.Flush();
            if ((await context.Printer.ReadLineAsync(ct))?.Trim() is not { } node || !volume.Candidates.Contains(node))
            {
                context.Printer.WriteNote("Cancelled. The stack was not deployed.");
                return false;
            }

            await UseAsync(context, volume.Name, node, ct);
        }

        return true;
    }

    private static async Task<int> ChangeAsync(
        CommandContext context,
        ApiRequest<VolumeItem> change,
        string question,
        string result,
        VolumeServiceMonitor? monitor,
        CancellationToken ct
    )
    {
        await ChangeEffects.PrintAsync(context, change, ct);
        if (!context.IsDryRun)
        {
            if (
                !context.Get(context.Common.Yes)
                && !await ConfirmationPrompt.ConfirmAsync(context, preview: null, question, ct)
            )
                return ExitCode.Error;
            await context.Api.CallAsync(change, ChangeTimeout, ct);
            if (monitor is not null)
                await monitor.WaitAsync(ct);
        }

        context.Printer.WriteLine(result);
        return ExitCode.Ok;
    }
}
