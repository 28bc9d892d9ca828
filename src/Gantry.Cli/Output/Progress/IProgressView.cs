using Gantry.Model.Deployments;

namespace Gantry.Cli.Output.Progress;

/// <summary>Shows the progress of a deployment.</summary>
internal interface IProgressView
{
    /// <summary>Whether <see cref="Tick"/> must be called each second.</summary>
    bool ShowsElapsed { get; }

    void Show(Deployment deployment);

    void Tick();

    /// <summary>Ends the view; further output is printed below it. Idempotent.</summary>
    void Finish();
}
