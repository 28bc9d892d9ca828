using Gantry.Manager.Changes;
using Gantry.Manager.Orchestration.Volumes;
using Gantry.Model.Deployments;
using Gantry.Model.Events;

namespace Gantry.Manager.Features.Stacks;

/// <summary>Stops all tasks of a stack but keeps everything else, or starts them again.</summary>
internal sealed class StopStackOperation(ControlOperationExecutor executor)
{
    /// <param name="stop">True stops the stack; false starts it again.</param>
    public ValueTask<StackChangeReport> RunAsync(
        string name,
        bool stop,
        StackEtagPrecondition condition,
        RequestContext call,
        CancellationToken ct
    ) => executor.RunAsync(context => Apply(context, name, stop, condition), call, ct);

    internal static StackChangeOutcome Apply(
        ChangeContext context,
        string name,
        bool stop,
        StackEtagPrecondition condition
    )
    {
        if (context.Tx.State.FindStack(name) is not { } stack)
            return NotFoundErrors.CreateForStack(name);
        if (condition.Check(name, stack) is { } conflict)
            return new StackChangeOutcome.PreconditionFailed(conflict);
        if (stack.IsRemoved)
            return new StackChangeOutcome.Rejected(
                $"Stack '{name}' is being removed. Deploy it again to bring it back."
            );

        if (stack.IsStopped == stop)
            return context.ReportUnchanged(
                name,
                service: null,
                $"Stack '{name}' is already {(stop ? "stopped" : "started")}."
            );

        var warnings = CopyRules.FindStartWarnings(context.Tx.State, name).ToList();
        context.Tx.Put(stack with { IsStopped = stop, UpdatedAt = context.Now, UpdatedBy = context.Actor.Name });
        var kind = stop ? DeploymentTrigger.Stop : DeploymentTrigger.Start;
        var deployment = context.Begin(kind, name, null, stack.Revision, stack.Revision);
        context.RecordEvent(
            stop ? EventType.StackStopping : EventType.StackStarting,
            $"{context.Actor} {(stop ? "stopped" : "started")} stack {name}.",
            name
        );
        return new StackChangeOutcome.DeploymentStarted(name, deployment.Id) { Warnings = warnings };
    }
}
