using Gantry.Model.Deployments;
using Gantry.Model.Events;
using Gantry.Model.Stacks;

namespace Gantry.Manager.Changes;

/// <summary>The changes of a whole stack that several features make.</summary>
internal static class StackChangeExtensions
{
    /// <summary>
    /// Stores the next revision of a stack, and begins its release. Deploys by hand, commits and followed images all end here.
    /// </summary>
    public static Deployment BeginRelease(
        this ChangeContext context,
        Stack stack,
        StackRevision revision,
        string? message
    )
    {
        context.Tx.Put(revision with { AcceptedDangers = null });
        context.Tx.Put(
            stack with
            {
                Revision = revision.Number,
                UpdatedAt = context.Now,
                UpdatedBy = context.Actor.Name,
            }
        );
        var deployment = context.Begin(DeploymentTrigger.Deploy, stack.Name, null, stack.Revision, revision.Number) with
        {
            Message = message,
        };
        context.Tx.Put(deployment);
        context.RecordDeployment(
            deployment,
            EventType.StackDeployed,
            $"{context.Actor} deployed revision {revision.Number} of stack {stack.Name}{(message is null ? "." : $": {message}")}"
        );
        return deployment;
    }

    /// <param name="volumes">Whether its volumes are removed too, with their data. Those of a preview always are.</param>
    public static StackChangeOutcome RemoveStack(this ChangeContext context, Stack stack, bool volumes)
    {
        var name = stack.Name;
        volumes |= stack.Preview is not null;
        context.Tx.Put(
            stack with
            {
                IsRemoved = true,
                RemovesVolumes = volumes,
                UpdatedAt = context.Now,
                UpdatedBy = context.Actor.Name,
            }
        );
        context.Tx.RemoveSource(stack);
        var deployment = context.Begin(DeploymentTrigger.Remove, name, null, stack.Revision, stack.Revision);
        context.RecordEvent(
            EventType.StackRemoving,
            $"{context.Actor} removed stack {name}{(volumes ? " and its volumes" : "")}.",
            name
        );
        return new StackChangeOutcome.DeploymentStarted(name, deployment.Id);
    }
}
