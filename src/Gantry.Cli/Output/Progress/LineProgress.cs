using Gantry.Model.Api;
using Gantry.Model.Deployments;

namespace Gantry.Cli.Output.Progress;

/// <summary>
/// Prints progress for pipes and CI logs, as plain lines with a timestamp: the result of each service, and the state of one
/// that takes long.
/// </summary>
internal sealed class LineProgress(Printer printer) : IProgressView
{
    private static readonly TimeSpan NewsInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(30);

    private readonly Dictionary<string, string> _shown = [];
    private readonly long _start = printer.Environment.Time.GetTimestamp();
    private long _printedAt = printer.Environment.Time.GetTimestamp();
    private Deployment? _last;

    /// <summary>Also prints the steps of a service that is not slow.</summary>
    public bool ShowsEveryChange { get; init; }

    public bool ShowsElapsed => true;

    private TimeSpan Silence => printer.Environment.Time.GetElapsedTime(_printedAt);

    public void Show(Deployment deployment)
    {
        var before = _last;
        _last = deployment;
        PrintNews(deployment, deployment.Services.Where(service => IsUrgent(deployment, service)));
        if (deployment.State != DeploymentState.Running)
            Print(DeploymentStateFormatter.FormatOutcome(deployment));
        else if (deployment.IsWatched() && before?.LiveAt is null)
            Print(DeploymentStateFormatter.FormatLive(deployment));
    }

    public void Tick()
    {
        if (_last is null || Silence < NewsInterval)
            return;
        PrintNews(_last, _last.Services);
        if (Silence < MaxSilence)
            return;

        var elapsed = AgeFormatter.FormatShort(printer.Environment.Time.GetElapsedTime(_start));
        var state = _last.IsWatched() ? "still watched" : "still in progress";
        Print($"{DeploymentStateFormatter.FormatSubject(_last)} {state} after {elapsed}");
    }

    public void Finish() => printer.Flush();

    private bool IsUrgent(Deployment deployment, ServiceDeploymentProgress service) =>
        ShowsEveryChange
        || deployment.State != DeploymentState.Running
        || service.State != DeploymentState.Running
        || service.NeedsUser
        || service.Failures > 0;

    private void PrintNews(Deployment deployment, IEnumerable<ServiceDeploymentProgress> services)
    {
        foreach (var service in services)
        {
            var text = $"{deployment.Stack}_{service.Service} {DeploymentStateFormatter.FormatProgress(service)}";
            if (_shown.GetValueOrDefault(service.Service) == text)
                continue;
            _shown[service.Service] = text;
            Print(text);
        }
    }

    private void Print(string text)
    {
        printer.WriteLine(
            $"{printer.Environment.Time.GetUtcNow().UtcDateTime:yyyy-MM-ddTHH:mm:ssZ} {TerminalTextSanitizer.Sanitize(text)}"
        );
        printer.Flush();
        _printedAt = printer.Environment.Time.GetTimestamp();
    }
}
