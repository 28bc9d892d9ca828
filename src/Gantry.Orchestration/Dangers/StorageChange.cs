using Gantry.Model.Volumes;

namespace Gantry.Orchestration.Dangers;

/// <summary>A change of storage that only its files can judge. A name that begins with a slash is a host folder. Pure.</summary>
/// <param name="From">The volume or folder that is left.</param>
/// <param name="To">The volume or folder that takes its place; null if the new storage does not exist yet.</param>
/// <param name="Nodes">The names of the nodes on which the service has used <paramref name="From"/>.</param>
internal sealed record StorageChange(string From, string? To, IReadOnlyList<string> Nodes)
{
    /// <summary>The compose file shows that the data is a database.</summary>
    public bool IsKnownDatabase { get; init; }

    /// <summary>See <see cref="StoragePair.IsGivenUp"/>. Then only the loss of a database is a danger.</summary>
    public bool IsGivenUp { get; init; }

    /// <summary>The names of the nodes on which the service may run afterwards; null if it stays on its <see cref="Nodes"/>.</summary>
    public IReadOnlyList<string>? NextNodes { get; init; }

    /// <summary>The path, the image and <c>PGDATA</c> stay, so the database must be in the same folder of the new storage.</summary>
    public bool KeepsLayout { get; init; }

    /// <summary>The service has used <see cref="To"/> before, so its files may be outdated.</summary>
    public bool IsReturn { get; init; }

    /// <summary>The service that has used <see cref="From"/> was removed.</summary>
    public bool FollowsRemoval { get; init; }

    public IEnumerable<string> Places => To is null ? [From] : [From, To];

    public static bool IsFolder(string place) => place.StartsWith('/');

    /// <summary>Whether nodes have confirmed that the old storage has files, and that the new one lacks them.</summary>
    public bool LeavesFiles(IReadOnlyList<VolumeDiskUsage> contents)
    {
        if (FindAnswers(contents, From, Nodes).Find(answer => answer.HasFiles is true) is not { } old)
            return false;
        return To is null
            || (FindNext(contents) is [_, ..] answers && answers.TrueForAll(answer => Lacks(answer, old)));
    }

    /// <summary>Whether the service would start empty, or without its database. Other files that it leaves cause a warning.</summary>
    public bool IsDanger(IReadOnlyList<VolumeDiskUsage> contents)
    {
        if (!LeavesFiles(contents))
            return false;
        var isDatabase =
            IsKnownDatabase || FindAnswers(contents, From, Nodes).Exists(answer => answer.DatabaseFolders?.Count > 0);
        return isDatabase || (!IsGivenUp && FindNext(contents).TrueForAll(answer => answer.HasFiles is false));
    }

    private List<VolumeDiskUsage> FindNext(IReadOnlyList<VolumeDiskUsage> contents) =>
        To is null ? [] : FindAnswers(contents, To, IsFolder(To) ? NextNodes ?? Nodes : null);

    private bool Lacks(VolumeDiskUsage next, VolumeDiskUsage old)
    {
        if (next is not { HasFiles: true, DatabaseFolders: { } found })
            return next.HasFiles is false;

        // Some tools copy only whole seconds.
        if (IsReturn && next.ModifiedAt?.ToUnixTimeSeconds() < old.ModifiedAt?.ToUnixTimeSeconds())
            return true;
        if (old.DatabaseFolders is not [_, ..] databases)
            return false;
        return KeepsLayout ? !databases.Intersect(found).Any() : found.Count == 0;
    }

    /// <param name="nodes">Null for all.</param>
    private static List<VolumeDiskUsage> FindAnswers(
        IReadOnlyList<VolumeDiskUsage> contents,
        string place,
        IReadOnlyList<string>? nodes
    ) =>
        [
            .. contents.Where(answer =>
                answer.DatabaseFolders is not null
                && VolumeNameTemplate.Matches(place, answer.Name)
                && nodes?.Contains(answer.Node) is not false
            ),
        ];
}
