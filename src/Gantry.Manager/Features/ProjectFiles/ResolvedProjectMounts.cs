using Gantry.Manager.Orchestration.Dangers;
using Gantry.Model.Api;
using Gantry.Model.ProjectFiles;
using Gantry.Model.Stacks;

namespace Gantry.Manager.Features.ProjectFiles;

/// <summary>A stack whose relative bind mounts have become project files, volumes or paths of a node.</summary>
/// <param name="Trees">The trees of the request that it mounts, by digest.</param>
/// <param name="Problems">Reasons to refuse the deploy.</param>
internal sealed record ResolvedProjectMounts(
    StackSpec Stack,
    IReadOnlyDictionary<string, ProjectTree> Trees,
    IReadOnlyList<WarningGroup> Warnings,
    IReadOnlyList<string> Problems,
    IReadOnlyList<SuspectedDanger> Dangers
);
