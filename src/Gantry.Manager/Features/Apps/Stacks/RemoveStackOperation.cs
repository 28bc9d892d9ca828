using Gantry.Manager.Changes;
using Gantry.Model.ProjectFiles;
using Gantry.Model.Stacks;
using Gantry.Orchestration.Dangers;
using Gantry.Orchestration.Queries;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>Removes a stack. Its volumes are kept unless their removal is requested too.</summary>
internal sealed class RemoveStackOperation(ControlOperationExecutor executor)
{
    public async ValueTask<StackChangeReport> RunAsync(
        string name,
        bool volumes,
        StackEtagPrecondition condition,
        RequestContext call,
        CancellationToken ct
    )
    {
        var report = await executor.RunAsync(context => Apply(context, name, volumes, condition), call, ct);
        return call.IsReview && report is { Outcome: StackChangeOutcome.DeploymentStarted, Tried: { } tried }
            ? report.Announce(StackRemovalReview.Create(tried, name, call.Caller))
            : report;
    }

    internal static StackChangeOutcome Apply(
        ChangeContext context,
        string name,
        bool volumes,
        StackEtagPrecondition condition
    )
    {
        if (context.Tx.State.FindStack(name) is not { } stack)
            return NotFoundErrors.CreateForStack(name);
        if (condition.Check(name, stack) is { } conflict)
            return new StackChangeOutcome.PreconditionFailed(conflict);
        volumes |= stack.Preview is not null;
        if (stack.IsRemoved && (!volumes || stack.RemovesVolumes))
            return context.ReportUnchanged(name, service: null, $"Stack '{name}' is already being removed.");

        if (volumes && FindOtherUse(context.Tx.State, name) is { } problem)
            return new StackChangeOutcome.Rejected(problem);

        var warnings = ListWarnings(context.Tx.State, stack, volumes);
        return context.RemoveStack(stack, volumes) with { Warnings = warnings };
    }

    private static List<string> ListWarnings(Snapshot state, Stack stack, bool volumes)
    {
        var kept = state
            .GetVolumes(stack.Name)
            .Where(volume => volume.Nodes.Count > 0)
            .Select(volume => volume.Name)
            .Where(ProjectVolumeName.HoldsFolder)
            .ToList();
        List<string> warnings = [];
        if (volumes && kept.Count > 0 && stack.Preview is null)
            warnings.Add(ProjectVolumeName.DescribeKept(kept));
        if (volumes && DescribeStoredValues(state, stack.Name) is { } values)
            warnings.Add(values);
        if (state.GetPreviews(stack.Name).Select(preview => preview.Name).ToList() is [_, ..] previews)
            warnings.Add($"Its previews are deleted with their volumes: {string.Join(", ", previews)}.");
        return warnings;
    }

    private static string? DescribeStoredValues(Snapshot state, string stack)
    {
        var values = state
            .Secrets.Where(secret => secret.Stack == stack && secret.IsStored)
            .Select(secret => $"secret {secret.Name}")
            .Distinct()
            .ToList();
        if (state.GetEnvironment(stack).SealedVariables is [_, ..])
            values.Add("the stored variables");
        if (values.Count == 0)
            return null;
        return state.HasBackups(stack)
            ? $"These stay, because the backups of {stack} may need them: {string.Join(", ", values)}."
            : $"These are deleted too: {string.Join(", ", values)}.";
    }

    // The removal would wait for that service, and then delete what it has written meanwhile.
    private static string? FindOtherUse(Snapshot state, string stack)
    {
        var leaving = state
            .Stacks.Where(other => other.Name == stack || other.IsRemoved)
            .SelectMany(other => DeclaredStack.Read(state, other.Name).Services.Concat(state.GetServices(other.Name)))
            .Select(service => service.FullName)
            .ToList();
        foreach (var volume in state.GetVolumes(stack))
        {
            if (DataLoss.FindUsers(state, volume.Name, node: null).Except(leaving).FirstOrDefault() is { } user)
                return $"Volume {volume.Name} is also used by service {user}. Remove that first, or leave out --volumes.";
        }

        return null;
    }
}
