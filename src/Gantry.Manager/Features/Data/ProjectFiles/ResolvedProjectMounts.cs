using Gantry.Manager.Changes;
using Gantry.Model.Api;
using Gantry.Model.ProjectFiles;
using Gantry.Model.Stacks;
using Gantry.Orchestration.Dangers;

namespace Gantry.Manager.Features.Data.ProjectFiles;

/// <summary>A stack whose relative bind mounts have become project files, volumes or paths of a node.</summary>
/// <param name="Trees">The trees that it mounts, and those that they replace in volumes, by digest.</param>
/// <param name="Problems">Reasons to refuse the deploy.</param>
internal sealed record ResolvedProjectMounts(
    StackSpec Stack,
    IReadOnlyDictionary<string, ProjectTree> Trees,
    IReadOnlyList<WarningGroup> Warnings,
    IReadOnlyList<string> Problems,
    IReadOnlyList<SuspectedDanger> Dangers
)
{
    /// <summary>Reported like warnings, but never a reason to refuse.</summary>
    public IReadOnlyList<WarningGroup> Notes { get; init; } = [];

    /// <summary>Questions for which the deploy is refused.</summary>
    public IReadOnlyList<FileConflict> Conflicts { get; init; } = [];

    /// <inheritdoc cref="FileRules.Declared"/>
    public IReadOnlyList<FileAnswer> Declared { get; init; } = [];

    public StackChangeOutcome.Rejected? FindRefusal() =>
        Problems.Count > 0 ? StackChangeOutcome.Rejected.FromProblems(Problems)
        : Conflicts.Count > 0 ? StackChangeOutcome.Rejected.FromConflicts(Conflicts)
        : null;
}
