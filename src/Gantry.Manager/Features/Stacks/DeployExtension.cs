using Gantry.Manager.Changes;
using Gantry.Manager.Features.Images;

namespace Gantry.Manager.Features.Stacks;

/// <summary>What a redeploy or a git source adds to a deploy.</summary>
internal sealed record DeployExtension
{
    /// <summary>Replaces the lookup of the images. It runs only if the caller may deploy them.</summary>
    public Func<Task<ImageLookupResults>>? LookUpImages { get; init; }

    /// <summary>Runs first in the transaction, and returns null or a refusal. It must be pure.</summary>
    public Func<ChangeContext, StackChangeOutcome?>? BeforeCommit { get; init; }

    /// <summary>Runs last in the transaction, unless the deploy is refused. It must be pure.</summary>
    public Action<ChangeContext, StackChangeOutcome>? AfterCommit { get; init; }
}
