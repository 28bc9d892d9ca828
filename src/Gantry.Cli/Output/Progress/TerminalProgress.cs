using System.Text;
using Gantry.Model.Api;
using Gantry.Model.Deployments;

namespace Gantry.Cli.Output.Progress;

/// <summary>
/// Shows progress on a terminal: one line per service, redrawn on changes, with the reason below if it is blocked.
/// </summary>
internal sealed class TerminalProgress(Printer printer) : IProgressView
{
    private const int BarWidth = 20;

    // One screenful. Finished services make room for unfinished ones.
    private const int MaxServices = 20;

    private readonly long _start = printer.Environment.Time.GetTimestamp();
    private Deployment? _last;
    private int _drawnLines;
    private bool _isLive;

    public bool ShowsElapsed => true;

    public void Show(Deployment deployment)
    {
        // The bars stay where they are, above the URLs. Only a setback draws new ones.
        var wasLive = _isLive;
        _isLive = deployment.LiveAt is not null;
        if (wasLive && _isLive)
        {
            if (deployment.State != DeploymentState.Running)
                printer.WriteLine(printer.Colorize(DeploymentStateFormatter.FormatOutcome(deployment), Colour.Green));
            return;
        }

        _last = deployment;
        Draw();
        if (_isLive)
            Finish();
    }

    public void Tick() => Draw();

    public void Finish()
    {
        _drawnLines = 0;
        _last = null;
        printer.Flush();
    }

    private void Draw()
    {
        if (_last is null)
            return;
        var lines = RenderLines(_last);
        var text = new StringBuilder();
        if (_drawnLines > 0)
            text.Append($"\e[{_drawnLines}A");
        foreach (var line in lines)
            text.Append("\r\e[2K").Append(line).Append('\n');

        // Clears the rest of the previous drawing.
        text.Append("\e[J");
        _drawnLines = lines.Count;
        printer.WriteRaw(text.ToString());
        printer.Flush();
    }

    private List<string> RenderLines(Deployment deployment)
    {
        var width = Math.Max(20, printer.Environment.Columns() - 1);
        var shown = deployment
            .Services.OrderBy(s => s.State == DeploymentState.Succeeded)
            .Take(MaxServices)
            .OrderBy(s => s.Service, StringComparer.Ordinal)
            .ToList();
        var names = shown.Count == 0 ? 0 : shown.Max(s => s.Service.Length);
        var lines = new List<string>();
        foreach (var service in shown)
        {
            var end = DeploymentStateFormatter.FormatFinalState(service);
            var count = end is null ? $"{service.Done}/{service.Wanted} {RenderBar(service)} " : "";
            lines.Add(
                FitToWidth(
                    $"{service.Service.PadRight(names)}  {count}",
                    end ?? DeploymentStateFormatter.FormatStateAndLosses(service),
                    width,
                    GetColour(service.State)
                )
            );
            if (service is { Blocked: { } blocked, State: not DeploymentState.Succeeded })
                lines.Add(FitToWidth("  ", TerminalTextSanitizer.Sanitize(blocked), width, Colour.Yellow));
        }

        if (shown.Count < deployment.Services.Count)
            lines.Add($"and {deployment.Services.Count - shown.Count} more");
        lines.Add(RenderLastLine(deployment, width));
        return lines;
    }

    private string RenderLastLine(Deployment deployment, int width)
    {
        if (deployment.IsWatched())
            return FitToWidth("", DeploymentStateFormatter.FormatLive(deployment), width, Colour.Green);
        return deployment.State == DeploymentState.Running
            ? AgeFormatter.FormatShort(printer.Environment.Time.GetElapsedTime(_start))
            : FitToWidth("", DeploymentStateFormatter.FormatOutcome(deployment), width, GetColour(deployment.State));
    }

    private static string RenderBar(ServiceDeploymentProgress service)
    {
        var isDone = service.Wanted == 0 || service.Done >= service.Wanted;
        var filled = isDone ? BarWidth : Math.Clamp(service.Done * BarWidth / service.Wanted, 0, BarWidth - 1);
        return $"[{new string('=', filled)}{(isDone ? "" : ">")}{new string(' ', BarWidth - filled - (isDone ? 0 : 1))}]";
    }

    private static Colour? GetColour(DeploymentState state) =>
        state switch
        {
            DeploymentState.Succeeded => Colour.Green,
            DeploymentState.Failed => Colour.Red,
            DeploymentState.Superseded => Colour.Yellow,
            DeploymentState.Running or DeploymentState.Unrecognized => null,
            _ => throw new InvalidOperationException($"Unexpected deployment state: {state}."),
        };

    // A wrapped line would break the number of lines to move up.
    private string FitToWidth(string before, string text, int width, Colour? colour)
    {
        if (before.Length >= width)
            return before[..width];
        var capacity = width - before.Length;
        var cut = text.Length <= capacity ? text : text[..(capacity - 1)] + "…";
        return before + (colour is { } painted ? printer.Colorize(cut, painted) : cut);
    }
}
