using Gantry.Compose.Editing;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Model.Api;
using Gantry.Model.Sources;
using Gantry.Model.Stacks;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>Makes the change of a form in the stored compose files of a stack, and deploys them. See decision 0089.</summary>
internal sealed class EditStackOperation(
    ControlOperationExecutor executor,
    DataKeyCipher cipher,
    DeployStackOperation deploy
)
{
    public async ValueTask<StackChangeReport> RunAsync(
        string name,
        StackEditRequest edit,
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
        if (FindRefusal(state, stack, call.IsDryRun) is { } refusal)
            return executor.Refuse(refusal, call);

        if (edit.Domain is { Port: null } domain && state.FindService(name, edit.Service) is { } service)
        {
            var port = DomainPortSelector.Find(service);
            if (port is null && call.IsReview)
                return executor.Refuse(
                    new StackChangeOutcome.Rejected(DomainPortSelector.DescribeUnknown(service)),
                    call
                );
            edit = edit with { Domain = domain with { Port = port is 0 ? null : port } };
        }

        var result = ComposeFileEditor.Edit(name, cipher.OpenBundle(revision), edit);
        if (result is not ComposeEditResult.Edited edited)
            return executor.Refuse(
                StackChangeOutcome.Rejected.FromProblems([.. ((ComposeEditResult.Refused)result).Reasons]),
                call
            );

        var request = new DeployRequest(edited.Bundle, Message: edited.Description) { KeepsFiles = true };
        var report = await deploy.RunAsync(
            name,
            new DeployInput(request, new DeployCause.Edit(revision)),
            condition,
            call,
            ct
        );
        if (state.FindByName<GitSource>(name) is { } source)
            report = report.Announce(
                ChangeReview.Disruptive(
                    $"{name} follows {source.Settings.Url}, so these lines must be committed there."
                )
            );
        return report with { Diff = edited.Diff };
    }

    private static StackChangeOutcome.Rejected? FindRefusal(Snapshot state, Stack stack, bool isDryRun)
    {
        if (stack.Origin.IsGenerated)
            return new($"Stack '{stack.Name}' has no compose file. For its routes, use 'gantry ingress'.")
            {
                NextStep = NextSteps.UpdateService(),
            };
        return !isDryRun && state.FindByName<GitSource>(stack.Name) is { } source
            ? new(
                $"Stack '{stack.Name}' follows {source.Settings.Url}. Commit the change there; a dry run shows its lines."
            )
            : null;
    }
}
