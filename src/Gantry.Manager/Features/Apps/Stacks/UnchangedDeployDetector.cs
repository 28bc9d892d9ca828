using Gantry.Model.Deployments;
using Gantry.Model.Stacks;
using Gantry.Orchestration.Dangers;
using Gantry.Orchestration.Planning.Conditions;
using Gantry.Orchestration.Queries;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>
/// Determines whether a deploy would change nothing: the files are the same, and nothing has changed since they were
/// deployed. Pure.
/// </summary>
internal static class UnchangedDeployDetector
{
    public static bool IsSame(Snapshot state, Stack stack, PreparedStackDeployment request)
    {
        if (request.Amendment is { } amendment)
            return !request.EndsEdits
                && IsSame(DeclaredStack.Read(state, stack.Name), amendment.Cause.Base, request.Stack);
        if (
            ChangesStack(stack, request)
            || stack.IsRolledBack()
            || state.FindStackRevision(stack.Name, stack.Revision) is not { DiffersFromFiles: false } deployed
        )
            return false;

        // Compose returns all three sorted by name, whatever the order in the files.
        var spec = request.Stack;
        return deployed
                .Services.Select(CanonicalJson.ComputeHash)
                .SequenceEqual(spec.Services.Select(CanonicalJson.ComputeHash))
            && JsonWithoutDefaults.AreEqual(deployed.Networks, spec.Networks)
            && JsonWithoutDefaults.AreEqual(deployed.Volumes, spec.Volumes)
            && HasFittingScope(state, deployed, request)
            && AreAsDeployed(state, stack, request);
    }

    private static bool ChangesStack(Stack stack, PreparedStackDeployment request) =>
        stack.IsRemoved
        || stack.IsStopped
        || request.EndsEdits
        || stack.Origin != request.Origin
        || (request.Labels is { } labels && !labels.ToHashSet().SetEquals(stack.Labels));

    private static bool IsSame(DeclaredStack running, StackRevision files, StackSpec amended) =>
        running
            .Services.Select(service => CanonicalJson.ComputeHash(service.FileSpec))
            .ToHashSet()
            .SetEquals(amended.Services.Select(CanonicalJson.ComputeHash))
        && JsonWithoutDefaults.AreEqual(files.Networks, amended.Networks)
        && JsonWithoutDefaults.AreEqual(files.Volumes, amended.Volumes);

    // An unchanged deploy stores no files, and reports or retries the problems of every service.
    private static bool HasFittingScope(Snapshot state, StackRevision deployed, PreparedStackDeployment request) =>
        request.IsPartial
            ? state.GetDeployments(deployed.Stack).LastOrDefault(d => d.Service is null)
                is not { State: DeploymentState.Failed }
                && !state
                    .GetServices(deployed.Stack)
                    .SelectMany(service => ServiceConditions.Derive(state, service))
                    .Any(ServiceConditions.IsDegrading)
            : !deployed.IsPartial && (deployed.KeptServices ?? []).All(request.KeptServices.Contains);

    private static bool AreAsDeployed(Snapshot state, Stack stack, PreparedStackDeployment request)
    {
        // The revision has not been applied yet, so there are no services to compare: they will match it.
        if (stack.AppliedRevision != stack.Revision)
            return true;

        var present = state
            .GetServices(stack.Name)
            .Where(s => s is { IsRemoved: false, OneOffOf: null })
            .ToDictionary(s => s.Name);
        var specs = request.Stack.Services;
        if (request.Prune && present.Count > specs.Count)
            return false;
        return specs.All(s =>
            present.TryGetValue(s.Name, out var service)
            && !service.IsHalted
            && (
                service is { IsStopped: false, Overrides.IsEmpty: true, Rollback: null }
                || request.KeptServices.Contains(s.Name)
            )
        );
    }
}
