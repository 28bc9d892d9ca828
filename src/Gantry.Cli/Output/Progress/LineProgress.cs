using Gantry.Model.Api;
using Gantry.Model.Deployments;

namespace Gantry.Cli.Output.Progress;

/// <summary>
/// Prints progress for pipes and CI logs: one plain line with a timestamp for each service that changed.
/// </summary>
internal sealed class LineProgress(Printer printer) : IProgressView
{
    private readonly Dictionary<string, string> _shown = [];
    private bool _hasEnded;

    public bool ShowsElapsed => false;

    public void Show(Deployment deployment)
    {
        foreach (var service in deployment.Services)
        {
            var text = $"{deployment.Stack}_{service.Service} {DeploymentStateFormatter.FormatProgress(service)}";
            if (_shown.GetValueOrDefault(service.Service) == text)
                continue;
            _shown[service.Service] = text;
            Print(text);
        }

        if (deployment.State == DeploymentState.Running || _hasEnded)
            return;
        _hasEnded = true;
        Print(DeploymentStateFormatter.FormatOutcome(deployment));
    }

    public void Tick() { }

    public void Finish() => printer.Flush();

    private void Print(string text)
    {
        printer.WriteLine(
            $"{printer.Environment.Time.GetUtcNow().UtcDateTime:yyyy-MM-ddTHH:mm:ssZ} {TerminalTextSanitizer.Sanitize(text)}"
        );
        printer.Flush();
    }
}
