using Gantry.Model.Deployments;
using Gantry.Model.Events;
using Gantry.Model.Sources;
using Gantry.Model.Stacks;

namespace Gantry.Manager.Changes;

/// <summary>The changes of a whole stack that several features make.</summary>
internal static class StackChangeExtensions
{
    /// <param name="volumes">Whether its volumes are removed too, with their data.</param>
    public static StackChangeOutcome RemoveStack(this ChangeContext context, Stack stack, bool volumes)
    {
        var name = stack.Name;
        context.Tx.Put(
            stack with
            {
                IsRemoved = true,
                RemovesVolumes = volumes,
                UpdatedAt = context.Now,
                UpdatedBy = context.Actor.Name,
            }
        );
        if (context.Tx.State.FindByName<GitSource>(name) is { } source)
            context.Tx.Remove(source);
        var deployment = context.Begin(DeploymentTrigger.Remove, name, null, stack.Revision, stack.Revision);
        context.RecordEvent(
            EventType.StackRemoving,
            $"{context.Actor} removed stack {name}{(volumes ? " and its volumes" : "")}.",
            name
        );
        return new StackChangeOutcome.DeploymentStarted(name, deployment.Id);
    }
}
