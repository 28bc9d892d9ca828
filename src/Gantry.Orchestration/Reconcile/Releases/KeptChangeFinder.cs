using Gantry.Model.Deployments;
using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Orchestration.Reconcile.Releases;

/// <summary>Finds the changes of a failed release that stay in place. Pure.</summary>
internal static class KeptChangeFinder
{
    /// <returns>By service: why a rollback of the stack must not undo its change, for display.</returns>
    public static Dictionary<string, string> FindUnsafeToUndo(
        Snapshot state,
        string stack,
        StackRelease release,
        ReleaseFailure failure
    )
    {
        var awaited = OneTimeJobs.FindAwaited(state.GetServices(stack).Select(s => s.FileSpec));
        var retained = new Dictionary<string, string>();
        var others = state.GetServices(stack).Where(s => s.Name != failure.Service);
        foreach (var service in others.Where(s => !s.Spec.Mode.IsJob && !awaited.Contains(s.Name)))
        {
            if (
                release.Services.GetValueOrDefault(service.Name) is { IsRemoved: false } change
                && FindReasonToKeep(state, service, FindRenamed(release, service) ?? change, release.StartedAt)
                    is { } reason
            )
            {
                retained[service.Name] = reason;
            }
        }

        foreach (var name in retained.Keys.ToList())
        {
            var needed = DependencyFinder.FindAll(name, other => state.FindService(stack, other)?.FileSpec);
            foreach (
                var added in needed.Where(other => release.Services.GetValueOrDefault(other) is { Previous: null })
            )
                retained.TryAdd(added, $"{name} depends on it");
        }

        var staying = retained.Keys.Select(name => state.FindService(stack, name)).OfType<Service>().ToList();
        foreach (var (name, change) in release.Services)
        {
            if (
                change is { IsRemoved: true, Previous: { } previous }
                && FindObstacle(state, stack, previous, staying) is { } blocker
            )
                retained[name] = blocker;
        }

        return retained;
    }

    /// <returns>
    /// What the release of a failed deployment leaves changed; nothing for the first deploy of a stack.
    /// </returns>
    public static List<KeptChange> FindRemaining(Snapshot state, string stack, StackRelease release) =>
        [
            .. from change in release.Services
            let service = state.FindService(stack, change.Key)
            where release.Revision > 1 && (release.Failure is null || change.Value.KeptBecause is not null)
            where
                service?.Rollback is not { IsRequested: false }
                && (service?.FileSpec ?? change.Value.Previous) is { } spec
                && !PreDeployJob.Matches(spec)
            select new KeptChange(change.Key) { IsRemoved = change.Value.IsRemoved, Reason = change.Value.KeptBecause },
        ];

    /// <summary>Returns the removed service whose storage an added one has taken over; null if there is none.</summary>
    private static ReleasedService? FindRenamed(StackRelease release, Service service) =>
        release.Services[service.Name].Previous is null
            ? release.Services.Values.FirstOrDefault(change =>
                change is { IsRemoved: true, Previous.Container: var old }
                && WritableStorage.GetAll(old).Any()
                && WritableStorage.GetAll(old).ToHashSet().SetEquals(WritableStorage.GetAll(service.Container))
            )
            : null;

    private static string? FindReasonToKeep(
        Snapshot state,
        Service service,
        ReleasedService change,
        DateTimeOffset since
    )
    {
        if (service.Rollback is not null || !HasStarted(state, service, since))
            return null;
        if (WritableStorage.FindUpgraded(change.Previous?.Container, service) is { } storage)
            return $"its new image has started on {storage}, and an older one may not be able to read the data";
        if (WritableStorage.FindSwitchedPath(change.Previous?.Container, service) is { } path)
            return $"it has started on another volume at {path}, and the previous one lacks what it wrote since";
        return change.WasBroken ? "its previous version did not work" : null;
    }

    // A task that is still starting counts: a database converts its files before it is healthy. If it never becomes
    // healthy, its own update fails and is rolled back.
    private static bool HasStarted(Snapshot state, Service service, DateTimeOffset since) =>
        state
            .GetTasks(service.Id)
            .Where(t => t.Revision == service.Revision)
            .Any(t =>
                (t.HasWorked && t.CreatedAt >= since)
                || (
                    t is { IsLive: true, Desired: DesiredTaskState.Running }
                    && (t.State >= TaskState.Ready || t.RestartCount > 0)
                )
            );

    /// <returns>Why a removed service cannot return; null if it can.</returns>
    private static string? FindObstacle(Snapshot state, string stack, ServiceSpec previous, List<Service> staying)
    {
        foreach (var other in staying)
        {
            if (
                WritableStorage
                    .GetAll(previous.Container)
                    .Intersect(WritableStorage.GetAll(other.Container))
                    .FirstOrDefault() is
                { } storage
            )
                return $"{other.Name} now uses {storage}";
        }

        var ports = previous.Ports.Where(p => p.Published != 0).Select(p => (p.Published, p.Protocol)).ToHashSet();
        if (
            staying
                .Concat(state.Services.Where(s => s.Stack != stack))
                .FirstOrDefault(s => s.PublishedPorts.Any(p => ports.Contains((p.Published, p.Protocol)))) is
            { } publisher
        )
        {
            return $"{publisher.FullName} now publishes its port";
        }

        return (
            from kind in new[] { SecretKind.Secret, SecretKind.Config }
            from grant in previous.Container.GetGrants(kind)
            where grant.Driver is null && state.FindSecret(kind, grant.Source, grant.Version) is null
            select $"its {SecretKindNames.Format(kind)} {grant.Source} is no longer stored"
        ).FirstOrDefault();
    }
}
