using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Cluster.Manifests;

/// <summary>One change that applying a manifest makes.</summary>
/// <param name="Subject">For example <c>volume/media</c>.</param>
/// <param name="Description">What happens to it, for the plan.</param>
/// <param name="RunAsync">Returns an exit code.</param>
internal sealed record ManifestStep(
    PlannedChangeType Kind,
    string Subject,
    string Description,
    Func<CancellationToken, Task<int>> RunAsync
)
{
    /// <summary>Whether it stops something that runs, so that the user must confirm it.</summary>
    public bool IsDestructive { get; init; } = Kind == PlannedChangeType.Remove;

    public override string ToString() =>
        $"{(Kind == PlannedChangeType.Create ? '+' : Kind == PlannedChangeType.Remove ? '-' : '~')} {Subject}: {Description}";
}
