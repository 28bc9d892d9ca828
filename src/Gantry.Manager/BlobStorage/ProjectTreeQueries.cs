using Gantry.Model.ProjectFiles;
using Gantry.Model.Services;
using Gantry.Store;

namespace Gantry.Manager.BlobStorage;

/// <summary>Looks up the stored files of Compose projects.</summary>
internal static class ProjectTreeQueries
{
    /// <summary>How much of them a cluster backup contains. It is built in memory.</summary>
    public const long MaxBackupBytes = 64 << 20;

    public static StoredProjectTree? FindTree(this Snapshot state, string stack, string digest) =>
        state.FindByName<StoredProjectTree>(StoredProjectTree.FormatName(stack, digest));

    /// <returns>Null if the blob is missing or damaged on this manager.</returns>
    public static Task<ProjectTree?> ReadTreeAsync(this BlobStore blobs, string digest, CancellationToken ct) =>
        blobs.ParseAsync(digest, ProjectTree.Read, ct);

    /// <summary>Returns the mounts in all stored revisions of a stack and of its services.</summary>
    public static IEnumerable<Mount> GetStoredMounts(this Snapshot state, string stack) =>
        state
            .GetRevisions(stack)
            .SelectMany(revision => revision.Services)
            .Select(service => service.Container)
            .Concat(
                state
                    .GetServices(stack)
                    .SelectMany(service => state.GetRevisions(service.Id))
                    .Select(revision => revision.Container)
            )
            .SelectMany(container => container.Mounts);

    /// <summary>Returns the digests of the trees that a node needs to deliver the files of a mount.</summary>
    public static IEnumerable<string?> GetTrees(this Mount mount) => [mount.Tree, mount.Delivery?.PreviousTree];

    /// <summary>Whether the newest revision of its stack or of one of the stack's services mounts the tree.</summary>
    public static bool IsCurrent(this Snapshot state, StoredProjectTree tree) =>
        state
            .GetRevisions(tree.Stack)
            .TakeLast(1)
            .SelectMany(revision => revision.Services)
            .Concat(state.GetServices(tree.Stack).Select(service => service.FileSpec))
            .Any(service => service.Container.Mounts.Any(mount => mount.Tree == tree.Digest));

    /// <summary>Returns the blobs of the trees that fit into a cluster backup: current trees first, and small ones first.</summary>
    public static HashSet<string> SelectBlobsForBackup(this Snapshot state, BlobStore blobs)
    {
        var (selected, free) = (new HashSet<string>(), MaxBackupBytes);
        foreach (
            var tree in state
                .GetAll<StoredProjectTree>()
                .OrderByDescending(state.IsCurrent)
                .ThenBy(tree => GetSize(tree.GetBlobs()))
        )
        {
            var bytes = GetSize(tree.GetBlobs().Except(selected));
            if (bytes > free)
                continue;
            free -= bytes;
            selected.UnionWith(tree.GetBlobs());
        }

        return selected;

        long GetSize(IEnumerable<string> digests) => digests.Sum(digest => blobs.FindSize(digest) ?? 0);
    }
}
