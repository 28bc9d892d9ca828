using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Deployments;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Deployments;

/// <summary>
/// Pauses, resumes, promotes or aborts the updates of a deployment that is in progress. Safe to repeat.
/// </summary>
internal sealed class RolloutControlOperation(StateStore store, TimeProvider time)
{
    /// <returns>The deployment, and the full names of the services whose updates have changed.</returns>
    public ValueTask<(Deployment Deployment, List<string> Services)> RunAsync(
        DeploymentId id,
        RolloutAction action,
        StackEtagPrecondition condition,
        RequestContext call,
        CancellationToken ct
    ) => store.UpdateAsync(tx => Apply(tx, id, action, condition, call.Actor, time.GetUtcNow()), call.IsDryRun, ct);

    internal static (Deployment Deployment, List<string> Services) Apply(
        Transaction tx,
        DeploymentId id,
        RolloutAction action,
        StackEtagPrecondition condition,
        Actor actor,
        DateTimeOffset now
    )
    {
        if (tx.State.Find(id) is not { } deployment)
            throw ApiProblemFactory.CreateNotFound(
                $"Deployment '{id}' no longer exists. List deployments with 'gantry deployment ls'."
            );
        if (condition.Check(deployment.Stack, tx.State.FindStack(deployment.Stack)) is { } conflict)
            throw ApiProblemFactory.CreatePreconditionFailed(conflict);
        if (deployment.State != DeploymentState.Running)
            throw ApiProblemFactory
                .CreateRefused(
                    $"Deployment {id.Value.Shown} of {deployment.Stack} has already {Format(deployment.State)}."
                )
                .WithNextStep(NextSteps.RollBackStack(deployment.Stack));

        var changed = tx
            .State.GetServices(deployment.Stack)
            .Where(s => (deployment.Service is null || deployment.Service == s.Name) && tx.Allows(s, action))
            .ToList();
        if (changed.Count == 0)
            throw ApiProblemFactory.CreateRefused(
                $"Deployment {id.Value.Shown} of {deployment.Stack} has no update to {Format(action)}{(action == RolloutAction.Promote ? ": only a canary that has reached a step is promoted" : "")}."
            );

        // If other services can be aborted, skip those that have already upgraded their data and are only being
        // monitored.
        if (action == RolloutAction.Abort && changed.FindAll(s => !HasUpgradedItsData(tx, s)) is { Count: > 0 } others)
            changed = others;
        changed.ForEach(service => Change(tx, service, action, actor, now));
        tx.AddEvent(
            actor.CreateEvent(
                now,
                GetEventType(action),
                $"{actor} {Format(action)}{(Format(action)[^1] == 'e' ? "d" : "ed")} the update of {string.Join(", ", changed.Select(s => s.Name))} in {deployment.Stack}."
            ) with
            {
                Stack = deployment.Stack,
                Service = deployment.Service,
            }
        );
        return (deployment, changed.ConvertAll(service => service.FullName));
    }

    private static bool HasUpgradedItsData(Transaction tx, Service service) =>
        service.Rollout!.StepsDone >= service.Release.Steps.Count
        && WritableStorage.FindUpgraded(tx.FindLastWorkingRevision(service)?.Container, service) is not null
        && tx.State.GetTasks(service.Id).All(t => !t.IsLive || t.Revision == service.Revision);

    private static void Change(Transaction tx, Service service, RolloutAction action, Actor actor, DateTimeOffset now)
    {
        var rollout = service.Rollout!;
        if (action == RolloutAction.Abort)
            tx.RollBack(service, tx.FindLastWorkingRevision(service)!, $"{actor} aborted the update.", now);
        else if (action == RolloutAction.Promote)
            tx.Put(service with { Rollout = rollout with { StepsDone = rollout.StepsDone + 1, StepReachedAt = null } });
        else
            tx.Put(service with { Rollout = rollout with { IsPaused = action == RolloutAction.Pause } });
    }

    private static string Format(RolloutAction action) => action.ToString().ToLowerInvariant();

    private static string Format(DeploymentState state) =>
        state == DeploymentState.Superseded ? "been superseded" : state.ToString().ToLowerInvariant();

    private static string GetEventType(RolloutAction action) =>
        action switch
        {
            RolloutAction.Pause => EventType.DeploymentPaused,
            RolloutAction.Resume => EventType.DeploymentResumed,
            RolloutAction.Promote => EventType.DeploymentPromoted,
            RolloutAction.Abort => EventType.DeploymentAborted,
            RolloutAction.Unrecognized or _ => throw new ArgumentOutOfRangeException(
                nameof(action),
                action,
                "No such action."
            ),
        };
}
