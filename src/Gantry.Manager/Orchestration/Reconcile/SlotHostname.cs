using Gantry.Manager.Orchestration.Volumes;
using Gantry.Manager.State;
using Gantry.Model.Importing;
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
        // Until a first task has run, it is unknown whether the image has a volume.
        var imported = FindImported(state, service, slot);
        if (
            !(StorageSharing.HasOwnData(service) || (imported is not null && slot.Tasks.Count == 0))
            || !CanSet(service.Container)
        )
            return null;

        var name = $"{service.Stack}-{service.Name}-{(object?)slot.Node?.Value.Shown ?? slot.Slot}"
            .Replace('_', '-')
            .Replace('.', '-');
        return slot.Tasks.Select(task => task.Hostname ?? FindEngineHostname(state, task))
            .LastOrDefault(known => known is not null)
            ?? imported
            ?? name[Math.Max(0, name.Length - MaxLength)..].TrimStart('-');
    }

    private static string? FindImported(Snapshot state, Service service, SlotTasks slot) =>
        state
            .GetAll<StackImport>()
            .Select(import =>
                import.Hostnames?.GetValueOrDefault($"{service.FullName}.{(object?)slot.Node ?? slot.Slot}")
            )
            .FirstOrDefault(name => name is not null);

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
