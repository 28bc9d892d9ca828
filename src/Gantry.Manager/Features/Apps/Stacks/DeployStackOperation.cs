using Gantry.Manager.Changes;
using Gantry.Manager.Features.Data.ProjectFiles;
using Gantry.Manager.Features.Data.Volumes;
using Gantry.Model.Api;
using Gantry.Model.Sources;

namespace Gantry.Manager.Features.Apps.Stacks;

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
        var report = await RunAsync(name, new DeployInput(request, new DeployCause.Upload()), condition, call, ct);
        if (request is { KeepsFiles: false, Bundle.Selection: null })
            report = AnnounceReplacement(report, name);
        if (request.Run is not null || executor.State.FindByName<GitSource>(name) is not { IsPaused: false } source)
            return report;
        var warning =
            $"Stack {name} follows {source.Settings.Url}, whose next change of the stack replaces this deploy. To prevent that: gantry source pause {name}";
        return report with { Warnings = [.. report.Warnings, warning] };
    }

    public async ValueTask<StackChangeReport> RunAsync(
        string name,
        DeployInput input,
        StackEtagPrecondition condition,
        RequestContext call,
        CancellationToken ct
    )
    {
        var resolved = await ResolveAsync(name, input, condition, call, ct);
        if (resolved.IsRefused)
            return executor.Refuse(resolved.Refusal, call);
        return await CommitAsync(resolved.Value, context => committer.Commit(context, resolved.Value), ct);
    }

    /// <summary>Makes the review of new files say that a stack of this name has others.</summary>
    public static StackChangeReport AnnounceReplacement(StackChangeReport report, string name) =>
        report.Outcome is StackChangeOutcome.DeploymentStarted
        && report.Tried?.Before.FindStack(name) is { IsRemoved: false }
            ? report.Announce(ChangeReview.Disruptive($"A stack {name} exists already, and these files replace it."))
            : report;

    /// <summary>Runs the steps before the transaction.</summary>
    public async Task<DeployStepResult<ResolvedDeploy>> ResolveAsync(
        string name,
        DeployInput input,
        StackEtagPrecondition condition,
        RequestContext call,
        CancellationToken ct
    )
    {
        var read = AddPromotion(reader.Read(name, input), call.Caller);
        if (read.IsRefused)
            return read.Refusal;
        var resolved = await resolver.ResolveAsync(read.Value, condition, call, ct);
        if (resolved.IsRefused)
            return resolved;

        // Only now is it known that the caller may deploy the stack.
        var held = await heldPorts.FindProblemsAsync(read.Value.NewPorts, call.Caller, ct);
        return held is [] ? resolved : StackChangeOutcome.Rejected.FromProblems(held);
    }

    // The checks of access must see the names of the images that will run.
    private DeployStepResult<ParsedDeploy> AddPromotion(DeployStepResult<ParsedDeploy> read, Caller caller)
    {
        if (read.Value is not { Request.ImagesFrom: { } from } parsed)
            return read;
        var found = ImagePromotion.Find(executor.State, parsed.Compose.Stack, from, caller);
        if (found.IsRefused)
            return found.Refusal;
        return parsed with
        {
            Promotion = found.Value,
            Compose = parsed.Compose with { Stack = found.Value.Apply(parsed.Compose.Stack) },
            Dangers = [.. parsed.Dangers, .. found.Value.Dangers],
            Notes = [.. parsed.Notes, found.Value.Note],
        };
    }

    /// <param name="transaction">Calls <see cref="DeployCommitter.Commit"/>. It must be pure.</param>
    public async ValueTask<StackChangeReport> CommitAsync(
        ResolvedDeploy deploy,
        Func<ChangeContext, StackChangeOutcome> transaction,
        CancellationToken ct
    )
    {
        // A dry run shows the choice of a volume's copy with its plan, so that a client can ask the user.
        var choices = await volumes.FindChoicesAsync(deploy.Prepared.Stack, ct);
        var messages = choices.ConvertAll(choice => choice.Message);
        if (choices.Count > 0 && (!deploy.Call.IsDryRun || deploy.Call.IsReview))
            return executor.Refuse(StackChangeOutcome.Rejected.FromProblems(messages), deploy.Call);

        var report = await executor.RunAsync(transaction, deploy.Call, ct);
        var withChoices = report with
        {
            Plan = isMinimal => VolumeCopyChoice.AddTo(report.Plan(isMinimal), choices),
            Warnings = [.. messages, .. report.Outcome.Warnings],
        };
        return await files.CompleteAsync(withChoices, deploy.Project, ct);
    }
}
