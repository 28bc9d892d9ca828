using Gantry.Compose;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Model.Api;
using Gantry.Model.Stacks;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>Deploys the stored files of a stack again, with the images that their tags stand for now.</summary>
internal sealed class RedeployStackOperation(
    ControlOperationExecutor executor,
    DataKeyCipher cipher,
    DeployStackOperation deploy
)
{
    public async ValueTask<StackChangeReport> RunAsync(
        string name,
        StackEtagPrecondition condition,
        RequestContext call,
        CancellationToken ct
    )
    {
        var state = executor.State;
        if (
            state.FindStack(name) is not { IsRemoved: false } stack
            || state.FindRunningRevision(name) is not { } revision
        )
            return executor.Refuse(NotFoundErrors.CreateForStack(name), call);

        var request = new DeployRequest(
            FindUpdatedBundle(state, stack) ?? cipher.OpenBundle(revision),
            ResolveImage: ImageTagResolutionMode.Always
        )
        {
            KeepsFiles = true,
            Origin = stack.Origin,
        };
        var report = await deploy.RunAsync(
            name,
            new DeployInput(request, new DeployCause.Redeploy(revision)),
            condition,
            call,
            ct
        );

        // Of two deliveries at once, the second may have the newer image.
        if (report.Outcome is StackChangeOutcome.Conflict && DeployCommitter.IsReplaced(executor.State, revision))
            return await RunAsync(name, condition, call, ct);
        if (report is { Outcome: StackChangeOutcome.Unchanged { Reason: null } same, Warnings.Count: 0 })
            return report with { Outcome = same with { Reason = $"{name} already runs the newest images." } };
        return report;
    }

    // A generated stack has no file to return to, so its updates and rollbacks last.
    private static Bundle? FindUpdatedBundle(Snapshot state, Stack stack) =>
        stack.Origin.IsGenerated
        && stack.AppliedRevision == stack.Revision
        && state.GetServices(stack.Name).Any(service => service is not { Overrides.IsEmpty: true, Rollback: null })
            ? SingleServiceFile
                .Parse(ComposeFileWriter.Write(DeployedStackReader.Read(state, stack.Name), ComposeOutputFormat.Json))
                .ToBundle()
            : null;
}
