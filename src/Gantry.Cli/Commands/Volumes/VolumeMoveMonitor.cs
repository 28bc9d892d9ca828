using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Volumes;

namespace Gantry.Cli.Commands.Volumes;

/// <summary>
/// Shows the progress of a volume move until it has ended: as a bar on a terminal, otherwise one line for each phase.
/// </summary>
internal sealed class VolumeMoveMonitor(CommandContext context, string volume, VolumeMoveItem move)
{
    private const int BarWidth = 30;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>The timeout is long enough for a server to restart.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    private string? _shownText;
    private bool _hasBar;

    /// <returns>The exit code.</returns>
    /// <exception cref="CliException">The move has failed, or the server stays unreachable.</exception>
    public async Task<int> RunAsync(CancellationToken ct)
    {
        try
        {
            var item = await WaitForEndAsync(ct);
            if (item.Move is not { Phase: VolumeMovePhase.Succeeded, Message: { } message })
                throw new CliException(
                    ExitCode.Error,
                    item.Move?.Message ?? "",
                    $"To try again: gantry volume move {volume} --to {move.To}"
                );
            context.Printer.WriteLine(message);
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

    private async Task<VolumeItem> WaitForEndAsync(CancellationToken ct)
    {
        try
        {
            while (true)
            {
                var item = await GetVolumeAsync(ct);
                if (item.Move is not { } current || current.Id != move.Id)
                    throw new CliException(
                        ExitCode.Conflict,
                        $"Volume {volume} was changed by somebody else during the move.",
                        $"See where its data is with: gantry volume inspect {volume}"
                    );
                if (current.Message is not null)
                    return item;
                Show(current);
                await Task.Delay(PollInterval, context.Time, ct);
            }
        }
        finally
        {
            if (_hasBar)
                context.Printer.WriteLine();
        }
    }

    // A restarted server reports how the move has ended.
    private async Task<VolumeItem> GetVolumeAsync(CancellationToken ct)
    {
        for (var started = context.Time.GetTimestamp(); ; await Task.Delay(PollInterval, context.Time, ct))
        {
            try
            {
                return await context.Api.CallAsync(VolumeApi.Get.For(volume), ct);
            }
            catch (CliException ex) when (ex.ExitCode == ExitCode.Unreachable)
            {
                if (context.Time.GetElapsedTime(started) > Timeout)
                    throw new CliException(
                        ExitCode.Unreachable,
                        $"The server became unreachable during the move of volume {volume}. No data was deleted.",
                        $"When it is back, see which node has the data with: gantry volume inspect {volume}",
                        ex
                    );
            }
        }
    }

    private void Show(VolumeMoveItem current)
    {
        var text = current.WaitReason is { } reason ? $"The move has to wait: {reason}." : Describe(current.Phase);
        if (text is not null && text != _shownText)
        {
            context.Printer.WriteLine(_hasBar ? $"\n{text}" : text);
            (_shownText, _hasBar) = (text, false);
        }

        if (context.Printer.IsTerminal && current is { Phase: VolumeMovePhase.Copying, TotalBytes: > 0 })
        {
            var copied = Math.Min(current.CopiedBytes, current.TotalBytes);
            var bar = new string('=', (int)(BarWidth * copied / current.TotalBytes)).PadRight(BarWidth);
            context.Printer.WriteRaw(
                $"\r[{bar}] {ByteSizeFormatter.Format(copied)} of {ByteSizeFormatter.Format(current.TotalBytes)}   "
            );
            _hasBar = true;
        }

        context.Printer.Flush();
    }

    private static string? Describe(VolumeMovePhase phase) =>
        phase == VolumeMovePhase.Copying ? "Copying while the services run."
        : phase == VolumeMovePhase.Stopping ? "Stopping the services that use the data."
        : phase == VolumeMovePhase.Finishing ? "Copying the last changes, and verifying the copy."
        : null;
}
