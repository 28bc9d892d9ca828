using Gantry.Manager.Changes;
using Gantry.Manager.Features.Data.ProjectFiles;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>A deploy that is ready to be committed.</summary>
/// <param name="Project">Its relative mounts, whose files may still have to be uploaded after a dry run.</param>
/// <param name="Call">The caller, with the dangers that the request accepts.</param>
internal sealed record ResolvedDeploy(
    PreparedStackDeployment Prepared,
    ResolvedProjectMounts Project,
    RequestContext Call
);
