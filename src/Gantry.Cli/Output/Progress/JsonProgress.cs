using Gantry.Model.Api;
using Gantry.Model.Deployments;

namespace Gantry.Cli.Output.Progress;

/// <summary>Prints one JSON object per change.</summary>
internal sealed class JsonProgress(Printer printer) : IProgressView
{
    public bool ShowsElapsed => false;

    public void Show(Deployment deployment)
    {
        printer.WriteLine(JsonFormatter.Format(deployment, ApiJsonContext.Default.Deployment, isIndented: false));
        printer.Flush();
    }

    public void Tick() { }

    public void Finish() { }
}
