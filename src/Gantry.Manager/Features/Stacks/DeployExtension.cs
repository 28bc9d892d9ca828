using Gantry.Manager.Changes;
using Gantry.Manager.Features.Images;
using Gantry.Model.Stacks;

namespace Gantry.Manager.Features.Stacks;

/// <summary>What a redeploy, an import, a git source or a change of variables adds to a deploy.</summary>
internal sealed record DeployExtension
{
    /// <summary>Whether the stack already runs outside Gantry. Its ports and routes then stay as they are.</summary>
    public bool IsImport { get; init; }

    /// <summary>Whether a commit brings the files, and so has removed the variables that they lack.</summary>
    public bool IsCommit { get; init; }

    /// <summary>Runs before the files are parsed, after the stored files and variables were added.</summary>
    public Func<Bundle, Bundle>? ChangeBundle { get; init; }

    /// <summary>Replaces the lookup of the images. It runs only if the caller may deploy them.</summary>
    public Func<Task<ImageLookupResults>>? LookUpImages { get; init; }

    /// <summary>Runs first in the transaction, and returns null or a refusal. It must be pure.</summary>
    public Func<ChangeContext, StackChangeOutcome?>? BeforeCommit { get; init; }

    /// <summary>Runs last in the transaction, unless the deploy is refused. It must be pure.</summary>
    public Action<ChangeContext, StackChangeOutcome>? AfterCommit { get; init; }
}
