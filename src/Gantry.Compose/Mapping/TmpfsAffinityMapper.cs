using Gantry.Model.Services;
using Gantry.Model.Volumes;

namespace Gantry.Compose.Mapping;

/// <summary>
/// Keeps services that mount the same tmpfs volume together, as for a socket, because each node has its own. The scheduler
/// puts this affinity before all other preferences. A service with affinities in its file is left as it is.
/// </summary>
internal static class TmpfsAffinityMapper
{
    public static List<ServiceSpec> Apply(List<ServiceSpec> services, IEnumerable<VolumeSpec> volumes)
    {
        var shared = volumes.Where(volume => !volume.IsPersistent).Select(volume => volume.Name).ToHashSet();

        // Each follows the first in one order, so there is no cycle. A service with data cannot follow, so it comes first.
        var users = services
            .Where(service => CanKeepTogether(service) && service.Container.GetVolumeNames().Any(shared.Contains))
            .OrderBy(service => service.Container.GetVolumeNames().All(shared.Contains))
            .ToList();
        return services.ConvertAll(service => users.Contains(service) ? Follow(service) : service);

        ServiceSpec Follow(ServiceSpec service)
        {
            var own = service.Container.GetVolumeNames().Where(shared.Contains).ToList();
            var first = users.First(other => other.Container.GetVolumeNames().Any(own.Contains)).Name;
            var placement = service.Placement with { Affinities = [new(first, NodePreferenceMapper.MaxWeight)] };
            return first == service.Name ? service : service with { Placement = placement };
        }
    }

    private static bool CanKeepTogether(ServiceSpec service) =>
        service
            is {
                Mode: ServiceMode.Replicated,
                Replicas: > 0,
                Restart.Condition: RestartCondition.Any,
                Container.SidecarOf: null,
                Placement: { Affinities: [], AntiAffinities: [] },
            };
}
