using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Wire;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Tasks;

/// <summary>
/// Keeps a container from starting while the one that it replaces still writes to its volume or folder.
/// </summary>
/// <remarks>
/// The manager orders the tasks of a slot, but does not track every container. The container of a lost task or of a
/// renamed service may still be stopping. Swarm, Compose or an earlier cluster may also still run a service that uses
/// the volume.
/// </remarks>
internal sealed class StorageHandoverCheck(IEngine engine, string clusterId, TaskRunnerSet runners)
{
    /// <summary>How long to wait before asking again.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    private static readonly string[] SlotLabels =
    [
        GantryObjectLabels.Cluster,
        GantryObjectLabels.Stack,
        GantryObjectLabels.Service,
        GantryObjectLabels.Slot,
    ];

    /// <returns>What the task waits for, for display; null if it may start.</returns>
    /// <exception cref="EngineException">The engine does not answer.</exception>
    public async Task<string?> FindBlockerAsync(AssignedTask task, CancellationToken ct) =>
        task.NeedsExclusiveStorage ? await FindBlockerAsync(task, FindMount, ct) : null;

    /// <summary>For a task that may run beside the one that it replaces.</summary>
    /// <inheritdoc cref="FindBlockerAsync(AssignedTask, CancellationToken)"/>
    public Task<string?> FindOtherBlockerAsync(AssignedTask task, CancellationToken ct) =>
        FindBlockerAsync(
            task,
            (own, other) => IsSameSlot(own, other) && IsStaying(other) ? null : FindMount(own, other),
            ct
        );

    /// <summary>
    /// For a task with a database: any writable mount of its predecessor may show the same files, through a
    /// link or from another level of the tree.
    /// </summary>
    /// <inheritdoc cref="FindBlockerAsync(AssignedTask, CancellationToken)"/>
    public Task<string?> FindDatabaseBlockerAsync(AssignedTask task, CancellationToken ct) =>
        FindBlockerAsync(
            task,
            (own, other) =>
                FindMount(own, other) ?? (IsSameSlot(own, other) ? other.Mounts.FirstOrDefault(m => m.Writable) : null),
            ct
        );

    private async Task<string?> FindBlockerAsync(
        AssignedTask task,
        Func<ContainerSummary, ContainerSummary, MountPoint?> findMount,
        CancellationToken ct
    )
    {
        var containers = await engine.Containers.ListAsync(EngineObjectFilter.None, all: true, ct);
        if (containers.FirstOrDefault(c => GantryObjectLabels.FindTaskId(c.Labels) == task.Id) is not { } own)
            return null;
        var sharing = containers.Where(other => other.Id != own.Id && findMount(own, other) is not null);
        return (
            from other in await engine.Containers.FindRunningAsync(sharing, ct)
            let mount = findMount(own, other)
            where mount is not null && other.State is "running" or "paused"
            select $"Waiting for container {other.Name} to stop: it still uses {mount.Name ?? mount.Source}."
        ).FirstOrDefault();
    }

    private MountPoint? FindMount(ContainerSummary own, ContainerSummary other) =>
        other.Labels.GetValueOrDefault(GantryObjectLabels.Cluster) == clusterId
            ? FindSharedMount(own, other)
            : FindForeignMount(own, other);

    // The same volume at the same path, in a container of an orchestrator, is the same program. A backup container is
    // neither.
    private static MountPoint? FindForeignMount(ContainerSummary own, ContainerSummary other) =>
        other.Labels.ContainsKey("com.docker.swarm.service.name")
        || other.Labels.ContainsKey("com.docker.compose.project")
            ? own.Mounts.FirstOrDefault(m =>
                m is { Writable: true, Type: "volume" }
                && other.Mounts.Any(o => o.Writable && (o.Name, o.Destination) == (m.Name, m.Destination))
            )
            : null;

    private static bool IsSameSlot(ContainerSummary own, ContainerSummary other) =>
        SlotLabels.All(label => own.Labels.GetValueOrDefault(label) == other.Labels.GetValueOrDefault(label));

    private static bool HasSameFolder(ContainerSummary other, MountPoint mount) =>
        !HostPaths.IsSystem(new(MountType.Bind, mount.Source, Target: ""))
        && other.Mounts.Any(o => (o.Source, o.Destination) == (mount.Source, mount.Destination));

    // Other services may share a volume on purpose, so these count only while they stop. So do their folders with
    // data at the same path, as after a service was renamed.
    private MountPoint? FindSharedMount(ContainerSummary own, ContainerSummary other)
    {
        var isSameSlot = IsSameSlot(own, other);
        if (!isSameSlot && IsStaying(other))
            return null;
        return own
            .Mounts.Where(m =>
                m.Writable && (m.Type == "volume" || (m.Type == "bind" && (isSameSlot || HasSameFolder(other, m))))
            )
            .FirstOrDefault(m => other.Mounts.Any(o => o.Writable && (o.Name ?? o.Source) == (m.Name ?? m.Source)));
    }

    /// <summary>Whether the container belongs to a task of this node that is not being stopped.</summary>
    private bool IsStaying(ContainerSummary container)
    {
        var task = GantryObjectLabels.FindTaskId(container.Labels)
            ?? GantryObjectLabels.FindTaskId(container.Labels, GantryObjectLabels.InitForTask);
        return task is { } id && runners.Find(id)?.Wanted.Desired <= DesiredTaskState.Running;
    }
}
