using Gantry.Model.Ids;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Orchestration.Volumes;

/// <summary>Data that services need, and that a command would take from them. Pure. See decision 0086.</summary>
/// <remarks>
/// <list type="number">
/// <item>A service needs its current data. While it is undecided which copy that is, it needs each candidate.</item>
/// <item>If the current data is lost, it needs the last copy that can bring the data back.</item>
/// </list>
/// </remarks>
/// <param name="Services">Full names, in order.</param>
internal sealed record DataLoss(DataCopy Copy, IReadOnlyList<string> Services)
{
    /// <summary>Compares the copies that a command leaves with those that services need.</summary>
    /// <param name="removed">The copies that the command deletes, or takes out of the cluster.</param>
    public static IEnumerable<DataLoss> Find(Snapshot state, IReadOnlyCollection<DataCopy> removed)
    {
        foreach (var copy in removed)
        {
            var users = FindDependents(state, copy, removed);
            if (users.Count > 0)
                yield return new DataLoss(copy, users);
        }
    }

    /// <summary>Returns the full names of the services that mount a volume, or are about to.</summary>
    /// <param name="node">Only those that need the copy of this node. Null: all.</param>
    public static List<string> FindUsers(Snapshot state, string volume, NodeId? node)
    {
        var services =
            state.FindVolume(volume) is { } existing && state.IsLocal(existing)
                ? state.FindUses(volume).Where(use => Needs(state, use, node)).Select(use => use.Service)
                : state.Services.Where(service => !service.IsRemoved);

        // The compose file does not name an anonymous volume, so only a container can be using it; its node checks that.
        var names = services
            .Where(service => service.Spec.Container.MountsVolume(volume))
            .Where(service => !JobRunQueries.IsFinishedCommand(state, service))
            .Select(service => service.FullName);
        var pending = state.FindPendingServices(spec => spec.Container.MountsVolume(volume));
        return [.. names.Union(pending).Order(StringComparer.Ordinal)];
    }

    /// <summary>Says why the last copy must stay.</summary>
    public string DescribeLastCopy() =>
        $"The data of volume {Copy.Subject} is lost, and this is its last copy. {string.Join(", ", Services)} waits for it.";

    private static List<string> FindDependents(Snapshot state, DataCopy copy, IReadOnlyCollection<DataCopy> removed)
    {
        if (copy.Kind == DataCopyKind.HostFolder)
            return FindPinned(state, copy);
        if (copy.Kind == DataCopyKind.Current)
            return FindUsers(state, copy.Subject, copy.Node!.Id);
        return IsLastResort(state, copy, removed) ? FindUsers(state, copy.Subject, node: null) : [];
    }

    private static bool Needs(Snapshot state, VolumeUse use, NodeId? node)
    {
        if (node is not { } id || state.FindNewerCopies(use.Volume).Contains(id))
            return true;
        return use.Volume.Homes.Count == 0 ? !use.Volume.StaleNodes.Contains(id) : use.FindHome(id)?.Node == id;
    }

    private static bool IsLastResort(Snapshot state, DataCopy copy, IReadOnlyCollection<DataCopy> removed)
    {
        if (state.FindVolume(copy.Subject) is not { Homes: [var home] } volume || !CanRestore(copy))
            return false;
        if (VolumeProblem.FindLoss(state, volume, home) is null)
            return false;
        var left = DataInventory.Read(state).ListCopies(copy.Subject).Except(removed);
        return !left.Any(other => other.Kind != DataCopyKind.Current && CanRestore(other));
    }

    private static bool CanRestore(DataCopy copy) => copy is { IsUsable: true, IsEmpty: false };

    private static List<string> FindPinned(Snapshot state, DataCopy folder) =>
        [
            .. HostFolderRules
                .FindPinned(state, folder.Node!.Id)
                .Where(pinned => pinned.Folder.Path == folder.Subject)
                .Select(pinned => pinned.Service.FullName)
                .Order(StringComparer.Ordinal),
        ];
}
