using Gantry.Model.Deployments;
using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Secrets;

/// <summary>Finds which services and tasks use a secret or config. Pure.</summary>
internal static class SecretConsumerFinder
{
    public static IEnumerable<Service> FindServices(Snapshot state, SecretKind kind, string name) =>
        state
            .Services.Where(s => !s.IsRemoved && FindMountedVersion(s.Container, kind, name) is not null)
            .OrderBy(s => s.FullName, StringComparer.Ordinal);

    /// <returns>
    /// The services that use the secret or still have a task with it; for each task that has not ended, its version.
    /// </returns>
    public static IEnumerable<(Service Service, ServiceTask? Task, int Version)> FindUses(
        Snapshot state,
        SecretKind kind,
        string name
    ) =>
        state
            .Services.OrderBy(s => s.FullName, StringComparer.Ordinal)
            .SelectMany(s => FindServiceUses(state, s, kind, name));

    public static IEnumerable<(Service Service, ServiceTask? Task, int Version)> FindServiceUses(
        Snapshot state,
        Service service,
        SecretKind kind,
        string name
    )
    {
        var isUsed = false;
        foreach (
            var task in state.GetTasks(service.Id).Where(t => !t.HasEnded).OrderBy(t => t.Slot).ThenBy(t => t.CreatedAt)
        )
        {
            if (FindTaskVersion(state, task, kind, name) is not { } version)
                continue;
            isUsed = true;
            yield return (service, task, version);
        }

        if (!isUsed && !service.IsRemoved && FindMountedVersion(service.Container, kind, name) is { } next)
            yield return (service, null, next);
    }

    /// <returns>The versions that must stay: tasks have them, get them, or may return to them.</returns>
    public static HashSet<int> GetNeededVersions(Snapshot state, SecretKind kind, string name)
    {
        // A deploy that was accepted a moment ago has not reached its services yet.
        var needed = state
            .Stacks.Where(s => s.AppliedRevision != s.Revision)
            .SelectMany(s => state.FindStackRevision(s.Name, s.Revision)?.Services ?? [])
            .Select(s => FindMountedVersion(s.Container, kind, name))
            .OfType<int>()
            .ToHashSet();
        foreach (var service in state.Services)
        {
            if (FindMountedVersion(service.Container, kind, name) is { } next)
                needed.Add(next);

            // An update that fails is rolled back to what ended tasks had.
            var canReturn =
                service.Rollout is not null
                || state
                    .GetDeployments(service.Stack)
                    .Any(d => d.State == DeploymentState.Running && (d.Service is null || d.Service == service.Name));
            needed.UnionWith(
                state
                    .GetTasks(service.Id)
                    .Where(t => canReturn || !t.HasEnded)
                    .Select(t => FindTaskVersion(state, t, kind, name))
                    .OfType<int>()
            );
        }

        return needed;
    }

    private static int? FindTaskVersion(Snapshot state, ServiceTask task, SecretKind kind, string name) =>
        state.FindRevision(task.ServiceId, task.Revision) is { } revision
            ? FindMountedVersion(revision.Container, kind, name)
            : null;

    private static int? FindMountedVersion(ContainerSpec container, SecretKind kind, string name) =>
        container.GetGrants(kind).FirstOrDefault(g => g.Source == name)?.Version;
}
