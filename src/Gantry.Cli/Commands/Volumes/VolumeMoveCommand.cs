using System.CommandLine;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Volumes;

/// <summary><c>gantry volume move</c></summary>
internal static class VolumeMoveCommand
{
    public static Command Create(SharedArguments parts)
    {
        var volume = parts.CreateVolumeArgument();
        var to = parts.CreateNodeOption("--to", "Node to move the data to");
        var from = parts.CreateNodeOption("--from", "Node whose data moves, if the volume has separate data on several nodes");
        var cancel = new Option<bool>("--cancel") { Description = "Cancel the move that is under way. The data stays where it is" };
        var command = new Command("move", "Move the data of a volume to another node. Its services keep running during the copy, and only stop while the last changes are copied");
        return command.With(volume, to, from, cancel, parts.Common.Detach, parts.Common.DryRun).WithAction(parts, (session, ct) =>
        {
            var (name, target) = (session.Get(volume), session.Get(to));
            if (session.Get(cancel) == (target is not null))
                throw CliException.CreateUsageError("Specify either --to NODE or --cancel.");
            return target is null ? CancelAsync(session, name, ct) : MoveAsync(session, name, new VolumeMoveRequest(target, session.Get(from)), session.Get(parts.Common.Detach), ct);
        });
    }

    /// <summary>Starts a move, and waits until it has ended and the services run again.</summary>
    /// <returns>The exit code.</returns>
    /// <exception cref="CliException">It was refused, or has failed.</exception>
    public static async Task<int> MoveAsync(CommandContext session, string volume, VolumeMoveRequest request, bool isDetached, CancellationToken ct)
    {
        var item = await session.Api.CallAsync(
            ApiRequest.Post(session.BuildChangePath("volumes", volume, "move"), request, ApiJsonContext.Default.VolumeMoveRequest), ApiJsonContext.Default.VolumeItem, ct);
        if (item.Move is not { Message: null } move)
        {
            session.Printer.WriteLine($"Volume {volume} is already on {string.Join(", ", item.Nodes)}.");
            return ExitCode.Ok;
        }

        session.Printer.WriteLine($"{(session.IsDryRun ? "Would move" : "Moving")} {string.Join(", ", move.Volumes)} from {move.From} to {move.To}.");
        session.Printer.Flush();
        return session.IsDryRun || isDetached ? ExitCode.Ok : await new VolumeMoveMonitor(session, volume, move).RunAsync(ct);
    }

    private static async Task<int> CancelAsync(CommandContext session, string volume, CancellationToken ct)
    {
        var item = await session.Api.CallAsync(ApiRequest.Delete(session.BuildChangePath("volumes", volume, "move")), ApiJsonContext.Default.VolumeItem, ct);
        session.Printer.WriteLine(session.IsDryRun ? $"Would cancel the move of volume {volume}." : item.Move?.Message ?? "");
        return ExitCode.Ok;
    }
}
