using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Deployments;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>Deploys and removes stacks for other features, and waits for the result as a client would.</summary>
/// <remarks>The methods throw <see cref="ApiProblemException"/> if the change is refused.</remarks>
internal sealed class StackDeployer(StateStore store, DeployStackOperation deploy, RemoveStackOperation remove)
{
    /// <summary>Checks that the deploy would be accepted.</summary>
    public async Task CheckAsync(string stack, DeployInput input, Caller caller, CancellationToken ct) =>
        ChangeResponseMapper.ThrowIfRefused(
            await deploy.RunAsync(
                stack,
                input,
                StackEtagPrecondition.None,
                new RequestContext(caller, IsDryRun: true),
                ct
            )
        );

    /// <summary>Safe to repeat: it then waits for the deployment in progress, or retries one that has failed.</summary>
    /// <returns>Why the deployment failed; null if it succeeded.</returns>
    public async Task<string?> DeployAsync(string stack, DeployInput input, Caller caller, CancellationToken ct)
    {
        // An import takes over what already runs, and a new S3 store is meant to be empty.
        var call = new RequestContext(caller)
        {
            AcceptedKinds = [Danger.SecondWriter, Danger.EmptyStart, Danger.SqliteFile],
        };
        var report = await deploy.RunAsync(stack, input, StackEtagPrecondition.None, call, ct);
        ChangeResponseMapper.ThrowIfRefused(report);
        if (report.DeploymentId is not { } id)
            return null;

        await store.WaitUntilAsync(state => state.Find(id) is not { State: DeploymentState.Running }, ct);
        return store.Current.Find(id) is { State: not DeploymentState.Succeeded } failed
            ? $"{failed.Reason} {failed.Failures.LastOrDefault(failure => failure.Output is not null)?.Output}".Trim()
            : null;
    }

    /// <summary>Returns when the stack is gone.</summary>
    public async Task RemoveAsync(string stack, bool deletesVolumes, Caller caller, CancellationToken ct)
    {
        if (store.Current.FindStack(stack) is null)
            return;

        ChangeResponseMapper.ThrowIfRefused(
            await remove.RunAsync(stack, deletesVolumes, StackEtagPrecondition.None, new RequestContext(caller), ct)
        );
        await store.WaitUntilAsync(state => state.FindStack(stack) is null, ct);
    }
}
