using System.Collections.Concurrent;
using System.Security.Cryptography;
using Gantry.Model.Services;
using Gantry.Model.Volumes;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Volumes;

/// <summary>Keeps the generation, lineage and state that are stored with each of this node's volumes. Thread-safe.</summary>
internal sealed class VolumeMarkers
{
    private const int LineageLength = 16;

    private readonly Lock _lock = new();

    /// <summary>The labels that restored volumes lack, by volume. The manager remembers what they say.</summary>
    private readonly ConcurrentDictionary<string, IReadOnlyDictionary<string, string>> _ownerLabels = [];

    /// <summary>Reports the volume as the <see cref="AnonymousVolume"/> of this spec, although a restore has created it.</summary>
    public void Adopt(VolumeSpec spec) => _ownerLabels[spec.Name] = spec.Labels;

    /// <summary>Updates the marker of a volume to what the manager has assigned.</summary>
    /// <param name="getAssigned">
    /// Called under the lock, so that an outdated assignment never overwrites a newer marker.
    /// </param>
    /// <returns>The status to report for the node's copy; null if it is unknown.</returns>
    public VolumeCopy? Reconcile(VolumeDetails volume, Func<string, VolumeSpec> getAssigned)
    {
        if (!new VolumeSpec(volume.Name) { Driver = volume.Driver, Options = volume.Options }.IsLocal)
            return new VolumeCopy(volume.Name, 0, VolumeCopyState.Shared);
        lock (_lock)
        {
            var assigned = getAssigned(volume.Name);
            var copy = VolumeFolder.Find(volume) is { } folder
                ? VolumeCopyRules.Describe(assigned, Update(folder, assigned))
                : AssumeCopy(assigned);
            return AddOwner(volume, copy);
        }
    }

    /// <summary>Replaces the marker of a volume. Does nothing if its folder is not accessible.</summary>
    /// <exception cref="IOException">The marker cannot be written.</exception>
    public void Write(VolumeDetails volume, Func<VolumeCopy?, VolumeCopy> change)
    {
        lock (_lock)
        {
            if (VolumeFolder.Find(volume) is { } folder)
                folder.WriteMarker(change(folder.ReadMarker()));
        }
    }

    // Without access to the engine's folders, a volume of that name is taken to match the manager's assignment.
    private static VolumeCopy? AssumeCopy(VolumeSpec assigned) =>
        assigned.Home is { } home
            ? VolumeCopyRules.CreateCurrent(assigned.Name, home)
            : VolumeCopyRules.GetNextMarker(assigned, null);

    private static VolumeCopy? Update(VolumeFolder folder, VolumeSpec assigned)
    {
        var marker = folder.ReadMarker();
        var next = VolumeCopyRules.GetNextMarker(assigned, marker);
        if (assigned.Home is not null && next is { State: VolumeCopyState.Current, Lineage: null })
            next = next with { Lineage = RandomNumberGenerator.GetHexString(LineageLength, lowercase: true) };
        if (next is null || AreEqual(marker, next))
            return marker;
        try
        {
            folder.WriteMarker(next);
            return next;
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            // Usually a full disk. Tasks wait for a home that could not be marked, and the next report tries again.
            return marker;
        }
    }

    private static bool AreEqual(VolumeCopy? one, VolumeCopy other) =>
        one is not null
        && (one.Generation, one.State, one.Lineage) == (other.Generation, other.State, other.Lineage)
        && one.Slots.SequenceEqual(other.Slots);

    private VolumeCopy? AddOwner(VolumeDetails volume, VolumeCopy? copy)
    {
        var labels = _ownerLabels.GetValueOrDefault(volume.Name) ?? volume.Labels;
        if (
            !labels.TryGetValue(AnonymousVolume.PathLabel, out var path)
            || !labels.TryGetValue(AnonymousVolume.ServiceLabel, out var service)
            || !volume.Labels.TryGetValue(GantryObjectLabels.Stack, out var stack)
        )
            return copy;

        copy ??= new VolumeCopy(volume.Name, 0, VolumeCopyState.Current);
        return copy with { Service = $"{stack}_{service}", Path = path };
    }
}
