using System.Collections.Concurrent;
using Gantry.Model.Services;
using Gantry.Model.Threading;
using Gantry.Model.Volumes;
using Gantry.Worker.ContainerLogs;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Volumes;

/// <summary>Named volumes of this node. Data is removed only when the manager explicitly requests it.</summary>
/// <remarks>
/// <list type="number">
/// <item>Only a volume with the label of this cluster is removed, or a stale copy that a user has named.</item>
/// <item>No container is removed to free a volume, except those of this cluster that have exited.</item>
/// </list>
/// </remarks>
internal sealed class NodeVolumeProvisioner(IEngine engine, string clusterId, ContainerLogSaver logSaver)
{
    // Both lists are stored in the node's record; a thousand names add at most about 64 kB.
    private const int MaxReported = 1_000;

    private readonly ChangeSignal _created = new();
    private readonly ChangeSignal _inventoryChanged = new();
    private readonly ConcurrentDictionary<string, VolumeInitializationLock> _firstUses = new();
    private volatile Dictionary<string, VolumeSpec> _assigned = [];

    public string ClusterId => clusterId;

    /// <summary>Like <see cref="NodeNetworkProvisioner.NextCreation"/>, for volumes.</summary>
    public Task NextCreation => _created.Next;

    public VolumeMarkers Markers { get; } = new();

    public VolumeTransferLock Transfers { get; } = new();

    public void Assign(IReadOnlyList<VolumeSpec> volumes)
    {
        _assigned = volumes.ToDictionary(v => v.Name);
        RequestReport();
        _inventoryChanged.Raise();
    }

    /// <summary>Makes the worker report its volumes now, instead of at its next periodic check.</summary>
    public void RequestReport() => _created.Raise();

    /// <summary>
    /// Creates a new volume, or uses the existing one unchanged. If its data should be here and is not, this waits
    /// until a user has restored or reset it.
    /// </summary>
    /// <param name="mustBePlain">See <see cref="RequirePlain"/>.</param>
    /// <param name="onWaiting">Called with a description of the reason for waiting.</param>
    /// <exception cref="EngineException">
    /// The volume cannot be created, is external and missing, or is not plain.
    /// </exception>
    public Task EnsureAsync(string volume, bool mustBePlain, Action<string> onWaiting, CancellationToken ct) =>
        EnsureAsync(new VolumeSpec(volume), mustBePlain, onWaiting, ct);

    /// <summary>
    /// Like <see cref="EnsureAsync(string, bool, Action{string}, CancellationToken)"/>, for an
    /// <see cref="AnonymousVolume"/>.
    /// </summary>
    /// <param name="spec">The volume spec, with the stack of its task.</param>
    public async Task EnsureAnonymousAsync(VolumeSpec spec, Action<string> onWaiting, CancellationToken ct)
    {
        // The name is predictable, and another stack must not be able to plant data for the task.
        var found = await FindAsync(spec.Name, ct);
        if (found is not null && found.Labels.GetValueOrDefault(GantryObjectLabels.Stack) != spec.Stack)
            throw EngineException.CreateRefused(
                null,
                new EngineCallDescription("mount the volume", spec.Name),
                $"a volume with this name exists on this node, but does not belong to stack {spec.Stack}. To use its data, mount it as an external volume at that path. Otherwise remove it"
            );
        if (found?.Labels.ContainsKey(AnonymousVolume.PathLabel) is false)
        {
            Markers.Adopt(spec);
            RequestReport();
        }

        await EnsureAsync(spec, mustBePlain: false, onWaiting, ct);
    }

    /// <summary>Creates a volume that belongs to this cluster.</summary>
    /// <param name="mustBePlain">See <see cref="RequirePlain"/>.</param>
    /// <exception cref="EngineException">The volume cannot be created, or is not plain.</exception>
    public async Task<VolumeDetails> CreateAsync(VolumeSpec spec, bool mustBePlain, CancellationToken ct)
    {
        if (mustBePlain && HostPrivilegeDetector.HasHostAccess(spec))
            throw CreateUnsupportedVolumeError(spec.Name);
        var created = await engine.Volumes.CreateAsync(
            new CreateVolumeRequest(spec.Name)
            {
                Driver = spec.Driver,
                DriverOpts = spec.Options.Count == 0 ? null : spec.Options,
                Labels = GantryObjectLabels.Build(clusterId, spec.Stack, spec.Labels),
            },
            ct
        );
        _firstUses.TryRemove(spec.Name, out _);
        _created.Raise();
        return created;
    }

    /// <returns>Why no task may use this copy, for display; null if it is the current one.</returns>
    public string? FindProblem(VolumeDetails volume) =>
        Markers.Reconcile(volume, GetAssigned)?.State switch
        {
            null or VolumeCopyState.Current or VolumeCopyState.Shared => null,
            VolumeCopyState.Incomplete => $"A restore of volume {volume.Name} on this node has not finished.",
            VolumeCopyState.Stale
            or VolumeCopyState.Replaced
            or VolumeCopyState.Missing
            or VolumeCopyState.Unrecognized => $"The copy of volume {volume.Name} on this node is not the current one.",
            _ => throw new ArgumentOutOfRangeException(nameof(volume)),
        };

    /// <returns>Why a container that mounts the volume must not be started again now, for display; null if it may.</returns>
    public string? FindWaitReason(VolumeDetails volume) => GetAssigned(volume.Name).WaitReason ?? FindProblem(volume);

    /// <exception cref="EngineException">The engine has no such volume.</exception>
    /// <exception cref="InvalidDataException">No task may use this copy.</exception>
    public async Task<VolumeDetails> GetCurrentAsync(string volume, CancellationToken ct)
    {
        var found = await engine.Volumes.InspectAsync(volume, ct);
        return FindProblem(found) is { } problem ? throw new InvalidDataException(problem) : found;
    }

    /// <summary>Lists the running and paused containers that mount a volume, or can write to the host folder with this path.</summary>
    public async Task<IReadOnlyList<ContainerSummary>> ListRunningUsersAsync(string volume, CancellationToken ct) =>
        await engine.Containers.FindRunningAsync(
            await (HostPaths.IsPath(volume) ? ListWritersAsync(volume, ct) : ListUsersAsync(volume, ct)),
            ct
        );

    /// <param name="allowsTasks">Ignores the containers that the manager can stop.</param>
    /// <exception cref="InvalidDataException">Running containers mount the volume.</exception>
    public async Task ThrowIfUsedAsync(string volume, bool allowsTasks, CancellationToken ct)
    {
        var users = (await ListRunningUsersAsync(volume, ct))
            .Where(container =>
                !allowsTasks || container.Labels.GetValueOrDefault(GantryObjectLabels.Cluster) != clusterId
            )
            .Select(container => container.Name)
            .ToList();
        if (users.Count > 0)
            throw new InvalidDataException(
                $"Running containers use volume {volume}: {string.Join(", ", users)}. Stop them first: those of a stack with 'gantry stack stop'."
            );
    }

    /// <summary>Checks a volume as it is here, which the manager may not have known at the deploy.</summary>
    /// <exception cref="EngineException">
    /// The volume does not belong to this cluster, or points outside the engine's folder.
    /// </exception>
    public void RequirePlain(VolumeDetails volume)
    {
        if (!IsOurs(volume) || HostPrivilegeDetector.HasHostAccess(ToSpec(volume, desired: null)))
            throw CreateUnsupportedVolumeError(volume.Name);
    }

    /// <summary>
    /// Creates a container that mounts these volumes. The engine fills a new volume from the image while it creates the
    /// first container, and one created meanwhile would start with part of the files: so the first is created alone.
    /// </summary>
    /// <param name="create">Creates the container. Failed attempts do not count.</param>
    public async Task<T> MountAsync<T>(IEnumerable<string> volumes, Func<Task<T>> create, CancellationToken ct)
    {
        var taken = new List<VolumeInitializationLock>();
        var isCreated = false;
        try
        {
            // Lock the volumes in order of their names, or two containers could wait for each other.
            foreach (
                var use in volumes
                    .Distinct()
                    .Order(StringComparer.Ordinal)
                    .Select(v => _firstUses.GetOrAdd(v, _ => new VolumeInitializationLock()))
            )
            {
                if (await use.BeginAsync(ct))
                    taken.Add(use);
            }

            var created = await create();
            isCreated = true;
            return created;
        }
        finally
        {
            taken.ForEach(u => u.End(isCreated));
        }
    }

    /// <summary>Lists the engine's current volumes in one call.</summary>
    public async Task<NodeVolumeList> GetInventoryAsync(CancellationToken ct)
    {
        // Read the assignments before listing, so that a volume created in between is not reported as missing.
        var assigned = _assigned;
        var volumes = (await engine.Volumes.ListAsync(EngineObjectFilter.None, ct))
            .Where(v =>
                !v.Labels.ContainsKey(StagingVolume.Label)
                && (IsOurs(v) || assigned.ContainsKey(v.Name) || !IsNamedByEngine(v))
            )
            .OrderBy(v => v.Name, StringComparer.Ordinal)
            .ToList();
        var missing = assigned
            .Values.ExceptBy(volumes.Select(v => v.Name), v => v.Name)
            .Select(VolumeCopyRules.DescribeMissing);
        var list = new NodeVolumeList(
            [.. volumes.Where(v => !IsOurs(v)).Select(v => v.Name).Take(MaxReported)],
            [
                .. volumes
                    .Where(v => IsOurs(v) || assigned.GetValueOrDefault(v.Name) is { External: false })
                    .Select(v => ToSpec(v, assigned.GetValueOrDefault(v.Name)))
                    .Take(MaxReported),
            ],
            [
                .. missing
                    .Concat(volumes.Select(v => Markers.Reconcile(v, GetAssigned)))
                    .OfType<VolumeCopy>()
                    .Take(MaxReported),
            ]
        );
        _inventoryChanged.Raise();
        return list;
    }

    /// <summary>Removes a volume that has our label; foreign ones are kept. Idempotent.</summary>
    /// <returns>False while a container still uses the volume.</returns>
    public async Task<bool> RemoveAsync(string volume, CancellationToken ct)
    {
        if (await FindAsync(volume, ct) is not { } found || !IsOurs(found))
            return true;
        try
        {
            await engine.Volumes.RemoveAsync(volume, force: false, ct);
            return true;
        }
        catch (EngineException ex) when (ex.IsConflict)
        {
            return false;
        }
    }

    /// <summary>Removes a volume for a user who asked for it by name. Idempotent.</summary>
    /// <param name="allowsForeign">Also removes a stale copy that Gantry did not create.</param>
    /// <returns>Why the volume was not removed; null if it is gone.</returns>
    public async Task<string?> RemoveNamedAsync(string volume, bool allowsForeign, CancellationToken ct) =>
        await Transfers.TryRunAsync(volume, async () =>
        {
            if (await FindAsync(volume, ct) is not { } found)
                return;
            var mayRemove = IsOurs(found) || (allowsForeign && IsStaleCopy(found));
            if (!mayRemove)
                throw new InvalidDataException(
                    $"The volume was not created by Gantry. If nothing else uses it, remove it on the node: docker volume rm {volume}"
                );
            await RemoveUnusedAsync(volume, ct);
        });

    /// <summary>Removes a volume. The caller must hold its transfer lock.</summary>
    /// <exception cref="InvalidDataException">A container needs it.</exception>
    public async Task RemoveUnusedAsync(string volume, CancellationToken ct)
    {
        var users = await ListUsersAsync(volume, ct);
        if (users.Where(u => !IsEndedTask(u)).ToList() is { Count: > 0 } others)
            throw new InvalidDataException(
                $"Containers still use the volume: {string.Join(", ", others.Select(u => $"{u.Name} ({u.State})"))}. Remove these containers on the node first: docker rm"
            );

        // These containers are only kept for their logs.
        foreach (var ended in users)
        {
            await logSaver.SaveAsync(ended.Id, task: null, ct);
            await engine.Containers.RemoveAsync(ended.Id, force: false, volumes: true, ct);
        }

        await engine.Volumes.RemoveAsync(volume, force: false, ct);
        RequestReport();
    }

    public bool IsOurs(VolumeDetails volume) =>
        volume.Labels.GetValueOrDefault(GantryObjectLabels.Cluster) == clusterId;

    /// <returns>Null if the engine has no such volume.</returns>
    public async Task<VolumeDetails?> FindAsync(string volume, CancellationToken ct)
    {
        try
        {
            return await engine.Volumes.InspectAsync(volume, ct);
        }
        catch (EngineException ex) when (ex.IsNotFound)
        {
            return null;
        }
    }

    private VolumeSpec GetAssigned(string volume) => _assigned.GetValueOrDefault(volume) ?? new VolumeSpec(volume);

    /// <param name="fallback">The spec to use if the manager has not assigned one.</param>
    private async Task EnsureAsync(
        VolumeSpec fallback,
        bool mustBePlain,
        Action<string> onWaiting,
        CancellationToken ct
    )
    {
        for (string? reported = null; ; )
        {
            var next = _inventoryChanged.Next;
            if (
                await TryEnsureAsync(_assigned.GetValueOrDefault(fallback.Name) ?? fallback, mustBePlain, ct)
                is not { } problem
            )
                return;
            if (problem != reported)
                onWaiting(reported = problem);
            await next.WaitAsync(ct);
        }
    }

    /// <returns>The reason for waiting; null if the volume is ready.</returns>
    private async Task<string?> TryEnsureAsync(VolumeSpec spec, bool mustBePlain, CancellationToken ct)
    {
        if (spec.WaitReason is { } reason)
            return reason;

        if (await FindAsync(spec.Name, ct) is { } found)
        {
            if (mustBePlain)
                RequirePlain(found);
            return FindProblem(found);
        }

        if (VolumeCopyRules.DescribeMissing(spec) is not null || spec.StaleUpTo is not null)
            return $"Volume {spec.Name} is missing on this node. It is not created again, because it had data.";
        if (spec.External)
            throw EngineException.CreateRefused(
                null,
                new EngineCallDescription("mount the volume", spec.Name),
                "it is an external volume that does not exist on this node. Create it first"
            );
        return FindProblem(await CreateAsync(spec, mustBePlain, ct));
    }

    private static EngineException CreateUnsupportedVolumeError(string volume) =>
        EngineException.CreateRefused(
            null,
            new EngineCallDescription("mount the volume", volume),
            "on this node it was not created by Gantry, or has driver options, and no user with the role operator has allowed that. Ask a user with this role to deploy the stack again"
        );

    private static VolumeSpec ToSpec(VolumeDetails created, VolumeSpec? desired) =>
        new(created.Name)
        {
            Stack = created.Labels.GetValueOrDefault(GantryObjectLabels.Stack),
            Driver = created.Driver,
            Options = created.Options,
            Labels = GantryObjectLabels.FromFile(created.Labels, desired?.Labels ?? new Dictionary<string, string>()),
        };

    private static bool IsStaleCopy(VolumeDetails volume) =>
        VolumeFolder.Find(volume)?.ReadMarker() is { State: VolumeCopyState.Stale };

    /// <summary>Returns the containers that mount a volume, also those that have stopped.</summary>
    public Task<IReadOnlyList<ContainerSummary>> ListUsersAsync(string volume, CancellationToken ct) =>
        engine.Containers.ListAsync(EngineObjectFilter.None.With("volume", volume), all: true, ct);

    // The engine's filter would also match the paths inside containers.
    private async Task<IReadOnlyList<ContainerSummary>> ListWritersAsync(string path, CancellationToken ct)
    {
        var folder = Path.GetFullPath(path).TrimEnd('/');
        var containers = await engine.Containers.ListAsync(EngineObjectFilter.None, all: true, ct);
        return [.. containers.Where(container => container.Mounts.Any(Writes))];

        bool Writes(MountPoint mount) =>
            mount is { Type: "bind", Writable: true, Source: [_, ..] source }
            && UnixPath.Contains(folder, Path.GetFullPath(source));
    }

    private bool IsEndedTask(ContainerSummary container) =>
        container.State == "exited" && container.Labels.GetValueOrDefault(GantryObjectLabels.Cluster) == clusterId;

    private static bool IsNamedByEngine(VolumeDetails volume) =>
        volume.Name.Length == 64 && volume.Name.All(char.IsAsciiHexDigitLower);
}

/// <summary>The volumes of this node, from the engine's list.</summary>
/// <param name="Foreign">Names of volumes that this cluster did not create, without the anonymous ones, which nobody
/// can mount by name.</param>
/// <param name="Created">
/// Our own volumes and the assigned ones of others, with the settings that the engine reports.
/// </param>
/// <param name="Copies">See <see cref="Model.Nodes.Node.VolumeCopies"/>.</param>
internal sealed record NodeVolumeList(
    IReadOnlyList<string> Foreign,
    IReadOnlyList<VolumeSpec> Created,
    IReadOnlyList<VolumeCopy> Copies
);
