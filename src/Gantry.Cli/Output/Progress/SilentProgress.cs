using Gantry.Model.Deployments;

namespace Gantry.Cli.Output.Progress;

/// <summary>A progress view that prints nothing.</summary>
internal sealed class SilentProgress : IProgressView
{
    public bool ShowsElapsed => false;

    public void Show(Deployment deployment) { }

    public void Tick() { }

    public void Finish() { }
}
