using System.CommandLine;
using Gantry.Cli.Commands.Cluster.Operations;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Volumes;

namespace Gantry.Cli.Commands.Data.Volumes;

/// <summary><c>gantry volume move</c></summary>
internal static class VolumeMoveCommand
{
    public static Command Create(SharedArguments shared)
    {
        var volume = shared.CreateVolumeArgument();
        var to = shared.CreateNodeOption("--to", "Node to move the data to");
        var from = shared.CreateNodeOption(
            "--from",
            "Node whose data moves, if the volume has separate data on several nodes"
        );
        var cancel = new Option<bool>("--cancel")
        {
            Description = "Cancel the move that is under way. The data stays where it is",
        };
        var command = new Command(
            "move",
            "Move the data of a volume to another node. Its services keep running during the copy, and only stop while the last changes are copied"
        );
        return command
            .With(volume, to, from, cancel, shared.Common.Detach, shared.Common.DryRun)
            .WithAction(shared, (context, ct) =>
            {
                var (name, target) = (context.Get(volume), context.Get(to));
                if (context.Get(cancel) == (target is not null))
                    throw CliException.CreateUsageError("Specify either --to NODE or --cancel.");
                return target is null
                    ? CancelAsync(context, name, ct)
                    : MoveAsync(
                        context,
                        name,
                        new VolumeMoveRequest(target, context.Get(from)),
                        context.Get(shared.Common.Detach),
                        ct
                    );
            });
    }

    /// <summary>Starts a move, and waits until it has ended and the services run again.</summary>
    /// <returns>The exit code.</returns>
    /// <exception cref="CliException">The move was refused, or has failed.</exception>
    public static async Task<int> MoveAsync(
        CommandContext context,
        string volume,
        VolumeMoveRequest request,
        bool isDetached,
        CancellationToken ct
    )
    {
        var item = await context.ChangeAsync(VolumeApi.Move.Bind(volume, request), ct);
        if (item.Move is not { Message: null } move)
        {
            context.Printer.WriteLine($"Volume {volume} is already on {string.Join(", ", item.Nodes)}.");
            return ExitCode.Ok;
        }

        context.Printer.WriteLine(
            $"{(context.IsDryRun ? "Would move" : "Moving")} {string.Join(", ", move.Volumes)} from {move.From} to {move.To}."
        );
        if (context.IsDryRun)
            await ChangeEffects.PrintAsync(context, VolumeApi.Move.Bind(volume, request), ct);
        context.Printer.Flush();
        return context.IsDryRun || isDetached ? ExitCode.Ok : await FollowAsync(context, volume, move, ct);
    }

    private static async Task<int> FollowAsync(
        CommandContext context,
        string volume,
        VolumeMoveItem move,
        CancellationToken ct
    )
    {
        try
        {
            await new OperationMonitor(context, move.Operation) { PrintsOnlyOutput = true }.WatchAsync(ct);
            var ended = await ReadOutcomeAsync(context, volume, move.Id, ct);
            if (ended.Phase != VolumeMovePhase.Succeeded)
                throw new CliException(
                    ExitCode.Error,
                    ended.Message!,
                    $"To try again: gantry volume move {volume} --to {move.To}"
                );
            context.Printer.WriteLine(ended.Message!);
            context.Printer.Flush();
            await new VolumeServiceMonitor(context, volume, move.To).WaitAsync(ct);
            return ExitCode.Ok;
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            context.Printer.WriteNote(
                $"The move continues. Follow it with: gantry volume move {volume} --to {move.To}; cancel it with: gantry volume move {volume} --cancel"
            );
            return ExitCode.Interrupted;
        }
    }

    // A move fails a moment after its operation.
    private static async Task<VolumeMoveItem> ReadOutcomeAsync(
        CommandContext context,
        string volume,
        string id,
        CancellationToken ct
    )
    {
        await foreach (var _ in context.Api.WatchAsync(VolumeApi.List, ct))
        {
            var move = (await context.Api.CallAsync(VolumeApi.Get.Bind(volume), ct)).Move;
            if (move?.Id != id)
                break;
            if (move.Message is not null)
                return move;
        }
        throw new CliException(
            ExitCode.Conflict,
            $"Volume {volume} was changed by somebody else during the move.",
            $"See where its data is with: gantry volume inspect {volume}"
        );
    }

    private static async Task<int> CancelAsync(CommandContext context, string volume, CancellationToken ct)
    {
        var item = await context.ChangeAsync(VolumeApi.CancelMove.Bind(volume), ct);
        context.Printer.WriteLine(
            context.IsDryRun ? $"Would cancel the move of volume {volume}." : item.Move?.Message ?? ""
        );
        return ExitCode.Ok;
    }
}
