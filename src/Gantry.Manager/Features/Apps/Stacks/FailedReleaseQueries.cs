using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Orchestration.Queries;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>Tells what is left of a stack's newest revision after a failure or a rollback. Pure.</summary>
internal static class FailedReleaseQueries
{
    /// <summary>Returns the spec whose image the next release inherits, so that it repeats no image that has failed.</summary>
    /// <param name="deployed">The service in the newest revision.</param>
    /// <returns>Null if no version of the service has worked, and a registry can be asked again.</returns>
    public static ServiceSpec? FindSurvivingSpec(Snapshot state, Stack stack, ServiceSpec deployed)
    {
        // A first release often fails for its settings, and only a client could bring its image again.
        var surviving = FindLastGoodSpec(state, stack, deployed);
        return surviving is null && deployed.Container.BuiltImage is not null ? deployed : surviving;
    }

    private static ServiceSpec? FindLastGoodSpec(Snapshot state, Stack stack, ServiceSpec deployed)
    {
        if (stack.AppliedRevision != stack.Revision)
            return deployed;

        // A migration has the image of its service, also if only that service was rolled back.
        var service = state.FindService(stack.Name, PreDeployJob.FindServiceName(deployed) ?? deployed.Name);
        if (service?.Rollback is not null)
            return service.FileSpec;
        return
            stack.Release?.Services.GetValueOrDefault(service?.Name ?? deployed.Name) is { } change
            && IsAbandoned(stack.Release, change, service)
            ? change.Previous
            : deployed;
    }

    /// <summary>Whether a service of the running revision was scaled, updated, stopped or removed by hand.</summary>
    public static bool HasChangedServices(Snapshot state, Stack stack) =>
        stack.AppliedRevision == stack.Revision
        && (state.FindRunningRevision(stack.Name)?.Services ?? []).Any(spec =>
            state.FindService(stack.Name, spec.Name) is not { IsRemoved: false, Overrides.IsEmpty: true }
            || stack.StoppedServices?.Contains(spec.Name) is true
        );

    // A halted image that has started on data stays, because an older one may not be able to read that data.
    private static bool IsAbandoned(StackRelease release, ReleasedService change, Service? service) =>
        release.Failure is not null
            ? change.KeptBecause is null
            : service is { IsHalted: true }
                && WritableStorage.FindUpgraded(change.Previous?.Container, service) is null;

    public static string ComputeHashWithoutDigest(ServiceSpec spec) =>
        CanonicalJson.ComputeHash(
            spec with
            {
                ImageByName = false,
                Container = spec.Container with { ImageDigest = null, Generation = 0 },
            }
        );
}
