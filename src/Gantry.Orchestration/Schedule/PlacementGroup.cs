using Gantry.Model.Services;
using Gantry.Store;

namespace Gantry.Orchestration.Schedule;

/// <summary>
/// Services of a stack whose containers must share a node, like Nomad's task group: they share a namespace, the volumes of a
/// container, or a tmpfs volume. The leader is placed under the ties of all members, and the others follow it. Pure.
/// </summary>
/// <param name="Members">Two or more, the leader first.</param>
internal sealed record PlacementGroup(IReadOnlyList<ServiceSpec> Members)
{
    public ServiceSpec Leader => Members[0];

    /// <returns>Null if the service is placed by itself.</returns>
    public static PlacementGroup? Find(Snapshot state, Service service)
    {
        if (service.OneOffOf is not null || service.IsRemoved)
            return null;
        var specs = state
            .GetServices(service.Stack)
            .Where(other => other.OneOffOf is null && !other.IsRemoved)
            .Select(other => other.Spec);
        return Find(service.Spec, specs, volume => state.FindVolume(volume) is { Spec.IsPersistent: false });
    }

    /// <param name="stack">All services of the stack.</param>
    /// <param name="isTmpfs">Gets the full name of a volume.</param>
    /// <returns>Null if the service is placed by itself.</returns>
    public static PlacementGroup? Find(ServiceSpec service, IEnumerable<ServiceSpec> stack, Func<string, bool> isTmpfs)
    {
        if (service.Mode != ServiceMode.Replicated)
            return null;

        List<ServiceSpec> members = [service];
        for (var index = 0; index < members.Count; index++)
        {
            var member = members[index];
            var sockets = GetSharedTmpfs(member, isTmpfs);
            foreach (var other in stack)
            {
                var isLinked =
                    other.Container.SidecarOf == member.Name
                    || member.Container.SidecarOf == other.Name
                    || (sockets.Count > 0 && GetSharedTmpfs(other, isTmpfs).Exists(sockets.Contains));
                if (
                    isLinked
                    && other.Mode == ServiceMode.Replicated
                    && !members.Exists(known => known.Name == other.Name)
                )
                    members.Add(other);
            }
        }

        if (members.Count == 1)
            return null;

        // A service with data cannot follow another one, so it leads. Several replicas can follow one, but not the reverse.
        var ordered = members
            .OrderBy(member => member.Container.SidecarOf is not null)
            .ThenBy(member => member.Container.GetVolumeNames().All(isTmpfs))
            .ThenBy(member => member.Replicas)
            .ThenBy(member => member.Name, StringComparer.Ordinal);
        return new PlacementGroup([.. ordered]);
    }

    /// <summary>Whether the scheduler must put the service beside the leader. A sidecar gets its node when its task is created.</summary>
    public bool IsFollower(Service service) => service.Name != Leader.Name && service.Container.SidecarOf is null;

    // A service whose file says where it runs in relation to others is left as it is. So is a job.
    private static List<string> GetSharedTmpfs(ServiceSpec service, Func<string, bool> isTmpfs)
    {
        if (service.Container.Mounts.Count == 0 || service.Replicas == 0)
            return [];
        var placement = service.Placement;
        var hasOwnRules =
            placement.AntiAffinities.Count > 0 || placement.Affinities.Any(affinity => affinity.Weight is null);
        if (hasOwnRules || service.Restart.Condition != RestartCondition.Any)
            return [];
        return [.. service.Container.GetVolumeNames().Where(isTmpfs)];
    }
}
