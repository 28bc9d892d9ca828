using System.Collections.Concurrent;
using Gantry.Model.Services;
using Gantry.Model.Volumes;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Docker;

/// <summary>Named volumes of this node. Data is removed only when the manager explicitly says so.</summary>
internal sealed class NodeVolumeProvisioner(IEngine engine, string clusterId)
{
    // Both lists are stored in the node's record; a thousand names add at most about 64 kB.
    private const int MostTold = 1_000;

    private readonly ChangeSignal _made = new();
    private readonly ConcurrentDictionary<string, VolumeInitializationLock> _firstUses = new();
    private volatile Dictionary<string, VolumeSpec> _assigned = [];

    public string ClusterId => clusterId;

    /// <summary>Like <see cref="NodeNetworkProvisioner.NextMade"/>, for volumes.</summary>
    public Task NextMade => _made.Next;

    public void Assign(IReadOnlyList<VolumeSpec> volumes) => _assigned = volumes.ToDictionary(v => v.Name);

    /// <summary>Creates the volume if it is missing. An existing one is used unchanged, whoever created it.</summary>
    /// <param name="mustBePlain">See <see cref="RequirePlain"/>.</param>
    /// <exception cref="EngineException">It cannot be created, is external and missing, or is not plain.</exception>
    public async Task EnsureAsync(string volume, bool mustBePlain, CancellationToken ct)
    {
        if (await FindAsync(volume, ct) is { } found)
        {
            if (mustBePlain)
                RequirePlain(found);
            return;
        }

        var spec = _assigned.GetValueOrDefault(volume) ?? new VolumeSpec(volume);
        if (mustBePlain && HostPrivilegeDetector.ReachesOut(spec))
            throw NotPlain(volume);
        if (spec.External)
            throw EngineException.Refused(null, new EngineCallDescription("mount the volume", volume), "it is an external volume that does not exist on this node. Create it first");
        await engine.Volumes.CreateAsync(
            new CreateVolumeRequest(volume)
            {
                Driver = spec.Driver,
                DriverOpts = spec.Options.Count == 0 ? null : spec.Options,
                Labels = GantryObjectLabels.Of(clusterId, spec.Stack, spec.Labels),
            },
            ct);
        _firstUses.TryRemove(volume, out _);
        _made.Raise();
    }

    /// <summary>Checks a volume as it is here, which the manager may not have known at the deploy.</summary>
    /// <exception cref="EngineException">It is not of this cluster, or leads out of the engine's folder.</exception>
    public void RequirePlain(VolumeDetails volume)
    {
        if (!IsOurs(volume) || HostPrivilegeDetector.ReachesOut(SpecOf(volume, wanted: null)))
            throw NotPlain(volume.Name);
    }

    /// <summary>
    /// Creates a container that mounts these volumes. The engine fills a new volume from the image while it creates the
    /// first container, and one created meanwhile would start with part of the files: so the first is created alone.
    /// </summary>
    /// <param name="create">Failed ones do not count.</param>
    public async Task<T> MountAsync<T>(IEnumerable<string> volumes, Func<Task<T>> create, CancellationToken ct)
    {
        var taken = new List<VolumeInitializationLock>();
        var isCreated = false;
        try
        {
            // In order of their names, or two containers could wait for each other.
            foreach (var use in volumes.Distinct().Order(StringComparer.Ordinal).Select(v => _firstUses.GetOrAdd(v, _ => new VolumeInitializationLock())))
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
    public async Task<NodeVolumeList> SurveyAsync(CancellationToken ct)
    {
        var volumes = (await engine.Volumes.ListAsync(EngineObjectFilter.None, ct)).OrderBy(v => v.Name, StringComparer.Ordinal).ToList();
        var assigned = _assigned;
        return new NodeVolumeList(
            [.. volumes.Where(v => !IsOurs(v) && !IsNamedByEngine(v)).Select(v => v.Name).Take(MostTold)],
            [.. volumes.Where(v => IsOurs(v) || assigned.GetValueOrDefault(v.Name) is { External: false }).Select(v => SpecOf(v, assigned.GetValueOrDefault(v.Name))).Take(MostTold)]);
    }

    /// <summary>Removes a volume that has our label; foreign ones are kept. Idempotent.</summary>
    /// <returns>False while a container still uses it.</returns>
    public async Task<bool> RemoveAsync(string volume, CancellationToken ct)
    {
        if (await FindAsync(volume, ct) is not { } found || !IsOurs(found))
            return true;
        try
        {
            await engine.Volumes.RemoveAsync(volume, force: false, ct);
            return true;
        }
        catch (EngineException inUse) when (inUse.IsConflict)
        {
            return false;
        }
    }

    /// <summary>Removes a volume for a user who asked for it by name. Idempotent.</summary>
    /// <returns>Why it was not removed; null if it is gone.</returns>
    public async Task<string?> RemoveNamedAsync(string volume, CancellationToken ct)
    {
        try
        {
            if (await FindAsync(volume, ct) is not { } found)
                return null;
            if (!IsOurs(found))
                return $"The volume was not created by Gantry. If nothing else uses it, remove it on the node: docker volume rm {volume}";
            var users = await engine.Containers.ListAsync(EngineObjectFilter.None.And("volume", volume), all: true, ct);
            if (users.Count > 0)
                return $"Containers still use the volume: {string.Join(", ", users.Select(u => $"{u.Name} ({u.State})"))}. Remove these containers on the node first: docker rm";
            await engine.Volumes.RemoveAsync(volume, force: false, ct);
            return null;
        }
        catch (EngineException failure)
        {
            return failure.Message;
        }
    }

    private async Task<VolumeDetails?> FindAsync(string volume, CancellationToken ct)
    {
        try
        {
            return await engine.Volumes.InspectAsync(volume, ct);
        }
        catch (EngineException missing) when (missing.IsNotFound)
        {
            return null;
        }
    }

    private static EngineException NotPlain(string volume) => EngineException.Refused(
        null, new EngineCallDescription("mount the volume", volume), "on this node it was not created by Gantry, or has driver options, and no user with the role operator has allowed that. Ask a user with this role to deploy the stack again");

    private static VolumeSpec SpecOf(VolumeDetails made, VolumeSpec? wanted) => new(made.Name)
    {
        Stack = made.Labels.GetValueOrDefault(GantryObjectLabels.Stack),
        Driver = made.Driver,
        Options = made.Options,
        Labels = GantryObjectLabels.FromFile(made.Labels, wanted?.Labels ?? new Dictionary<string, string>()),
    };

    private bool IsOurs(VolumeDetails volume) => volume.Labels.GetValueOrDefault(GantryObjectLabels.Cluster) == clusterId;

    private static bool IsNamedByEngine(VolumeDetails volume) => volume.Name.Length == 64 && volume.Name.All(char.IsAsciiHexDigitLower);
}

/// <summary>The volumes of this node, from the engine's list.</summary>
/// <param name="Foreign">Names of volumes that this cluster did not create, without the anonymous ones, which nobody
/// can mount by name.</param>
/// <param name="Made">Our own volumes and the assigned ones of others, with the settings that the engine reports.</param>
internal sealed record NodeVolumeList(IReadOnlyList<string> Foreign, IReadOnlyList<VolumeSpec> Made);

/// <summary>The creation of the first container that mounts a volume. Others wait for its end.</summary>
internal sealed class VolumeInitializationLock
{
    private readonly Lock _lock = new();
    private TaskCompletionSource? _running;
    private bool _isOver;

    /// <returns>False if it is over; true if the caller creates a container that may be the first, and must <see cref="End"/> it.</returns>
    public async Task<bool> BeginAsync(CancellationToken ct)
    {
        while (true)
        {
            Task other;
            lock (_lock)
            {
                if (_isOver)
                    return false;
                if (_running is null)
                {
                    _running = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                    return true;
                }

                other = _running.Task;
            }

            await other.WaitAsync(ct);
        }
    }

    public void End(bool isCreated)
    {
        TaskCompletionSource? ended;
        lock (_lock)
        {
            _isOver = isCreated;
            (ended, _running) = (_running, null);
        }

        ended?.SetResult();
    }
}
