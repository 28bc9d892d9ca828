using Gantry.Manager.Changes;
using Gantry.Manager.Features.ProjectFiles;
using Gantry.Manager.Features.Volumes;
using Gantry.Model.Api;
using Gantry.Model.Sources;

namespace Gantry.Manager.Features.Stacks;

/// <summary>
/// Stores compose files as the newest revision of a stack, in three steps: read, resolve and commit. Services and tasks are
/// derived from that revision.
/// </summary>
internal sealed class DeployStackOperation(
    ControlOperationExecutor executor,
    DeployReader reader,
    DeployResolver resolver,
    DeployCommitter committer,
    HeldPortCheck heldPorts,
    VolumeCopyInspector volumes,
    ProjectFileStore files
)
{
    public async ValueTask<StackChangeReport> RunAsync(
        string name,
        DeployRequest request,
        StackEtagPrecondition condition,
        RequestContext call,
        CancellationToken ct
    )
    {
        var report = await RunAsync(name, request, condition, call, new DeployExtension(), ct);
        if (request.Run is not null || executor.State.FindByName<GitSource>(name) is not { IsPaused: false } source)
            return report;
        var warning =
            $"Stack {name} follows {source.Settings.Url}, whose next change of the stack replaces this deploy. To prevent that: gantry source pause {name}";
        return report with { Warnings = [.. report.Warnings, warning] };
    }

    public async ValueTask<StackChangeReport> RunAsync(
        string name,
        DeployRequest request,
        StackEtagPrecondition condition,
        RequestContext call,
        DeployExtension extension,
        CancellationToken ct
    )
    {
        var read = reader.Read(name, request, extension);
        if (read.IsRefused)
            return executor.Refuse(read.Refusal, call);

        var resolved = await resolver.ResolveAsync(read.Value, condition, call, extension.LookUpImages, ct);
        if (resolved.IsRefused)
            return executor.Refuse(resolved.Refusal, call);

        // Only now is it known that the caller may deploy the stack.
        if (await heldPorts.FindProblemsAsync(read.Value.NewPorts, call.Caller, ct) is [_, ..] held)
            return executor.Refuse(StackChangeOutcome.Rejected.FromProblems(held), call);

        var report = await CommitAsync(resolved.Value, extension, ct);
        return await files.CompleteAsync(report, resolved.Value.Project, ct);
    }

    // A dry run shows the choice of a volume's copy with its plan, so that a client can ask the user.
    private async ValueTask<StackChangeReport> CommitAsync(
        ResolvedDeploy deploy,
        DeployExtension extension,
        CancellationToken ct
    )
    {
        var choices = await volumes.FindChoicesAsync(deploy.Prepared.Stack, ct);
        var messages = choices.ConvertAll(choice => choice.Message);
        if (choices.Count > 0 && !deploy.Call.IsDryRun)
            return executor.Refuse(StackChangeOutcome.Rejected.FromProblems(messages), deploy.Call);

        var report = await executor.RunAsync(Apply, deploy.Call, ct);
        return report with
        {
            Plan = isMinimal => VolumeCopyChoice.AddTo(report.Plan(isMinimal), choices),
            Warnings = [.. messages, .. report.Outcome.Warnings],
        };

        StackChangeOutcome Apply(ChangeContext context)
        {
            if (extension.BeforeCommit?.Invoke(context) is { } refusal)
                return refusal;
            var outcome = committer.Apply(context, deploy.Prepared);
            if (!outcome.IsRefusal)
                extension.AfterCommit?.Invoke(context, outcome);
            return outcome;
        }
    }
}
