using Gantry.Model.Backups;
using Gantry.Model.Importing;
using Gantry.Model.NodeOperations;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Reconcile;

/// <summary>
/// Keeps the hostname of a slot that has data of its own. RabbitMQ, for one, names its folder after the host, and starts
/// empty under another name. The volume remembers the name too, for a service that is renamed or restored.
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
        return FindUsed(state, slot)
            ?? imported
            ?? FindOwnVolumes(state, service, slot)
                .Select(volume => volume.Hostname ?? FindRestored(state, volume))
                .FirstOrDefault(known => known is not null)
            ?? name[Math.Max(0, name.Length - MaxLength)..].TrimStart('-');
    }

    /// <summary>Saves the hostname of each slot in its volumes.</summary>
    public static void Remember(Transaction tx, Service service, IEnumerable<SlotTasks> slots)
    {
        if (service.IsRemoved || !MayName(service))
            return;
        var state = tx.State;
        foreach (var slot in slots.TakeWhile(_ => !tx.IsFull))
        {
            // Most rounds end here, without looking at other services.
            var name = FindUsed(state, slot);
            if (name is null || GetUses(state, service, slot).All(use => use.Volume.Hostname == name))
                continue;
            foreach (var volume in FindOwnVolumes(state, service, slot).Where(volume => volume.Hostname != name))
                tx.Put(volume with { Hostname = name });
        }
    }

    private static string? FindUsed(Snapshot state, SlotTasks slot) =>
        slot
            .Tasks.Select(task => task.Hostname ?? FindEngineHostname(state, task))
            .LastOrDefault(known => known is not null);

    private static IEnumerable<VolumeUse> GetUses(Snapshot state, Service service, SlotTasks slot) =>
        state
            .GetUses(service, service.Container, slot.Slot, slot.Node)
            .Where(use => use.IsOwn || (!use.IsPerNode && service.Spec.Replicas <= 1));

    // Two replicas must not get one name from a volume that they share.
    private static IEnumerable<Volume> FindOwnVolumes(Snapshot state, Service service, SlotTasks slot) =>
        GetUses(state, service, slot)
            .Select(use => use.Volume)
            .Where(volume =>
                state.FindUses(volume.Name).TrueForAll(use => use.Service.Id == service.Id || !MayName(use.Service))
            );

    private static bool MayName(Service service) => StorageSharing.HasOwnData(service) && CanSet(service.Container);

    private static string? FindRestored(Snapshot state, Volume volume) =>
        state
            .GetAll<NodeOperation>()
            .Where(operation =>
                operation.Restore is { IsInstalled: true, Path: null } restore && restore.Volumes.Contains(volume.Name)
            )
            .MaxBy(operation => operation.QueuedAt)
            is { Restore: { } latest }
            ? state.FindByName<VolumeBackup>(latest.Backup)?.Hostname
            : null;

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
