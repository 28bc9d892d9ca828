using Gantry.Manager.Changes;
using Gantry.Model.Deployments;
using Gantry.Model.Events;
using Gantry.Model.Stacks;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>Stops the tasks of a stack or of some of its services, and keeps everything else. Pure.</summary>
internal static class StopStackOperation
{
    /// <param name="services">Short names; empty for the whole stack.</param>
    public static StackChangeOutcome Stop(
        ChangeContext context,
        string name,
        IReadOnlyList<string> services,
        StackEtagPrecondition condition
    )
    {
        var state = context.Tx.State;
        if (FindRefusal(state, name, services, condition) is { } refusal)
            return refusal;

        var stack = state.FindStack(name)!;
        if (stack.IsStopped || (services is [_, ..] && services.All(stack.Stops)))
            return context.ReportUnchanged(
                name,
                service: null,
                $"{Describe(name, services)} {(services.Count > 1 ? "are" : "is")} already stopped."
            );

        var stopped = services is []
            ? stack with
            {
                IsStopped = true,
            }
            : stack with
            {
                StoppedServices = [.. (stack.StoppedServices ?? []).Union(AddSidecars(state, name, services))],
            };
        return Record(context, stopped, services, DeploymentTrigger.Stop);
    }

    /// <summary>Stops a whole stack, frees its ports and routes for other stacks, and pauses its git source.</summary>
    public static StackChangeOutcome TakeDown(ChangeContext context, string name, StackEtagPrecondition condition)
    {
        var state = context.Tx.State;
        if (FindRefusal(state, name, [], condition) is { } refusal)
            return refusal;

        var stack = state.FindStack(name)!;
        if (stack.IsDown)
            return context.ReportUnchanged(name, service: null, $"Stack '{name}' is already down.");

        var claims = StackResourceClaimCollector.CollectWithoutEndpoints(ReadSpec(state, name));
        var outcome = Record(
            context,
            stack with
            {
                IsStopped = true,
                IsDown = true,
                Claims = claims,
            },
            [],
            DeploymentTrigger.Stop
        );
        return outcome with { Warnings = context.PauseSource(name, "took the stack down") };
    }

    /// <param name="services">Short names; empty for the whole stack. What they depend on starts too.</param>
    public static StackChangeOutcome Start(
        ChangeContext context,
        string name,
        IReadOnlyList<string> services,
        StackEtagPrecondition condition
    )
    {
        var state = context.Tx.State;
        if (FindRefusal(state, name, services, condition) is { } refusal)
            return refusal;

        var stack = state.FindStack(name)!;

        // If the restore cannot go on, this command gives the data up.
        if (stack is { PendingRestore.Problem: null } && stack.FindRestoreObstacle() is { } obstacle)
            return new StackChangeOutcome.Rejected(obstacle);
        var all = state.GetServices(name).Select(service => service.Name).ToList();
        var starting = services is [] ? all : AddSidecars(state, name, AddDependencies(state, name, services));
        if (!stack.IsStopped && !starting.Exists(stack.Stops))
            return context.ReportUnchanged(
                name,
                service: null,
                $"{Describe(name, services)} {(services.Count > 1 ? "are" : "is")} already started."
            );

        var claims = stack.IsDown ? StackResourceClaimCollector.Collect(ReadSpec(state, name)) : stack.Claims;
        if (state.FindClaim(StoredObjectKey.FromStack(name), claims) is { } taken)
            return new StackChangeOutcome.Rejected(
                $"Stack '{name}' cannot start, because another stack has taken {taken.Claim} while it was down. Take that stack down, or deploy this one with another port or route."
            );

        var warnings = CopyRules.FindStartWarnings(state, name).ToList();
        var started = stack with
        {
            IsStopped = false,
            IsDown = false,
            Claims = claims,
            StoppedServices = [.. all.Where(stack.Stops).Except(starting)],
        };
        return Record(context, started, services, DeploymentTrigger.Start) with { Warnings = warnings };
    }

    private static StackChangeOutcome? FindRefusal(
        Snapshot state,
        string name,
        IReadOnlyList<string> services,
        StackEtagPrecondition condition
    )
    {
        if (state.FindStack(name) is not { } stack)
            return NotFoundErrors.CreateForStack(name);
        if (condition.Check(name, stack) is { } conflict)
            return new StackChangeOutcome.PreconditionFailed(conflict);
        if (stack.IsRemoved)
            return new StackChangeOutcome.Rejected(
                $"Stack '{name}' is being removed. Deploy it again to bring it back."
            );
        var unknown = services.FirstOrDefault(service => state.FindService(name, service) is not { IsRemoved: false });
        return unknown is null ? null : NotFoundErrors.CreateForService($"{name}_{unknown}");
    }

    private static StackChangeOutcome.DeploymentStarted Record(
        ChangeContext context,
        Stack stack,
        IReadOnlyList<string> services,
        DeploymentTrigger kind
    )
    {
        var isStop = kind == DeploymentTrigger.Stop;
        var single = services is [var only] ? only : null;
        context.Tx.Put(stack with { UpdatedAt = context.Now, UpdatedBy = context.Actor.Name });
        var deployment = context.Begin(kind, stack.Name, single, stack.Revision, stack.Revision);
        var subject = services is [] ? $"stack {stack.Name}" : $"{string.Join(", ", services)} of stack {stack.Name}";
        context.RecordEvent(
            isStop ? EventType.StackStopping : EventType.StackStarting,
            $"{context.Actor} {(isStop ? "stopped" : "started")} {subject}.",
            stack.Name,
            single
        );
        return new StackChangeOutcome.DeploymentStarted(stack.Name, deployment.Id);
    }

    private static string Describe(string stack, IReadOnlyList<string> services) =>
        services is [] ? $"Stack '{stack}'" : string.Join(", ", services.Select(service => $"{stack}_{service}"));

    // A service that was rolled back or not pruned has ports and routes that the newest revision lacks.
    private static StackSpec ReadSpec(Snapshot state, string stack)
    {
        var revision = state.FindNewestRevision(stack);
        var services = state
            .GetServices(stack)
            .Where(service => !service.IsRemoved)
            .Select(service => service.FileSpec);
        return new StackSpec(
            stack,
            [.. services, .. revision?.Services ?? []],
            revision?.Networks ?? [],
            revision?.Volumes ?? []
        );
    }

    private static List<string> AddSidecars(Snapshot state, string stack, IReadOnlyCollection<string> services)
    {
        var sidecars = state
            .GetServices(stack)
            .Where(other => other.Container.SidecarOf is { } host && services.Contains(host));
        return [.. services.Union(sidecars.Select(sidecar => sidecar.Name))];
    }

    private static HashSet<string> AddDependencies(Snapshot state, string stack, IReadOnlyList<string> services)
    {
        HashSet<string> found = [];
        var open = new Queue<string>(services);
        while (open.TryDequeue(out var name))
        {
            if (!found.Add(name) || state.FindService(stack, name) is not { } service)
                continue;
            foreach (var dependency in service.FileSpec.DependsOn)
                open.Enqueue(dependency.Service);
        }

        return found;
    }
}
