using Gantry.Manager.Orchestration.Volumes;
using Gantry.Manager.State;
using Gantry.Model.Services;
using Gantry.Model.Tasks;

namespace Gantry.Manager.Orchestration.Reconcile;

/// <summary>
/// Keeps the hostname of a slot that has data of its own. RabbitMQ, for one, names its folder after the host, and starts
/// empty under another name. Pure.
/// </summary>
internal static class SlotHostname
{
    /// <summary>Without a hostname, the engine uses this many digits of the container's ID.</summary>
    private const int ShortIdLength = 12;

    /// <summary>The limit of a DNS label.</summary>
    private const int MaxLength = 63;

    /// <returns>The hostname of the slot's next task; null to leave it to the file or the engine.</returns>
    public static string? Find(Snapshot state, Service service, SlotTasks slot)
    {
        if (!StorageSharing.HasOwnData(service) || !CanSet(service.Container))
            return null;

        var name = $"{service.Stack}-{service.Name}-{(object?)slot.Node?.Value.Shown ?? slot.Slot}"
            .Replace('_', '-')
            .Replace('.', '-');
        return slot.Tasks.Select(task => task.Hostname ?? FindEngineHostname(state, task))
            .LastOrDefault(known => known is not null)
            ?? name[Math.Max(0, name.Length - MaxLength)..].TrimStart('-');
    }

    // Clients of the engine, such as CI runners, find their own container by the default hostname.
    private static bool CanSet(ContainerSpec container) =>
        container is { Hostname: null, Namespaces: null or { Uts: null, Network: null or "none" or "bridge" } }
        && !container.Mounts.Any(mount => Path.GetFileName(mount.Source) == "docker.sock");

    private static string? FindEngineHostname(Snapshot state, ServiceTask task) =>
        task.Observed is { StartedAt: not null, ContainerId: { Length: >= ShortIdLength } id }
        && state.FindRevision(task.ServiceId, task.Revision)?.Container.Hostname is null
            ? id[..ShortIdLength]
            : null;
}
