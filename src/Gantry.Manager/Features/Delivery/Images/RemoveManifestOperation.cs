using Gantry.Manager.BlobStorage;
using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Images;
using Gantry.Store;

namespace Gantry.Manager.Features.Delivery.Images;

/// <summary>
/// Removes tags and manifests from the cluster's registry, and then their blobs. It never removes a manifest that a
/// service runs or can roll back to.
/// </summary>
internal sealed class RemoveManifestOperation(StateStore store, BlobStore blobs, PushLeases leases, TimeProvider time)
{
    /// <summary>Keeps a transaction below the limits of etcd.</summary>
    private const int MaxPerTransaction = 50;

    /// <param name="reference">A tag to remove, or the digest of a manifest to remove with all its tags.</param>
    /// <param name="cascades">Whether to also remove the manifests that nothing needs afterwards, as <c>docker rmi</c> does.</param>
    /// <returns>Null if there is no such image.</returns>
    /// <exception cref="ApiProblemException">The manifest with this digest is in use.</exception>
    public async Task<ImageRemoval?> RemoveAsync(
        string repository,
        string reference,
        bool cascades,
        RequestContext call,
        CancellationToken ct
    )
    {
        ApiProblemFactory.ThrowIfRestoring(store.Current);
        var removed = await store.UpdateAsync(
            tx => Remove(tx, repository, reference, cascades, call.Actor),
            call.IsDryRun,
            ct
        );
        if (removed is null)
            return null;
        if (!call.IsDryRun)
            DeleteBlobs(removed);
        return new ImageRemoval(ClusterRegistry.FormatName(repository, reference), IsDeleted: removed.Count > 0);
    }

    /// <summary>Removes the manifests without a tag that nothing needs, and all blobs of no manifest.</summary>
    public async Task<List<PrunedImage>> PruneAsync(RequestContext call, CancellationToken ct)
    {
        var state = store.Current;
        var pruned = new List<PrunedImage>();
        var leftovers = leases.Collect(blobs.ListDigests(), call.IsDryRun);
        if (leftovers > 0)
            pruned.Add(new PrunedImage("layers of unfinished pushes", leftovers) { Node = PrunedImage.Registry });

        // Indexes go first, so that none ever lists a missing manifest.
        var unused = FindUnused(state, IsHeld).OrderByDescending(manifest => state.Expand(manifest).Count).ToList();
        foreach (var batch in unused.Chunk(MaxPerTransaction))
        {
            var removed = call.IsDryRun ? [.. batch] : await store.UpdateAsync(tx => Prune(tx, batch, call.Actor), ct);
            pruned.AddRange(
                removed.Select(manifest => new PrunedImage(manifest.GetIdentity(), manifest.GetBlobs().Sum(b => b.Size))
                {
                    Node = PrunedImage.Registry,
                })
            );
            if (!call.IsDryRun)
                DeleteBlobs(removed);
        }

        return pruned;
    }

    /// <summary>Removes tags, and the manifests that nothing needs without them. Records no event.</summary>
    /// <param name="findKeptTags">Returns the tags that a manifest keeps; null if it is left alone. It must be pure.</param>
    public async Task TrimAsync(
        Func<Snapshot, RegistryManifest, IReadOnlyList<string>?> findKeptTags,
        CancellationToken ct
    ) => DeleteBlobs(await store.UpdateAsync(tx => Trim(tx, findKeptTags), ct));

    private static List<RegistryManifest> Trim(
        Transaction tx,
        Func<Snapshot, RegistryManifest, IReadOnlyList<string>?> findKeptTags
    )
    {
        foreach (var manifest in tx.Base.GetAll<RegistryManifest>().TakeWhile(_ => !tx.IsFull))
        {
            if (findKeptTags(tx.Base, manifest) is { } kept && manifest.Tags.Except(kept).Any())
                tx.Put(manifest with { Tags = [.. manifest.Tags.Intersect(kept)] });
        }

        var removed = FindUnused(tx.State, manifest => findKeptTags(tx.Base, manifest) is null)
            .Take(tx.IsFull ? 0 : MaxPerTransaction)
            .ToList();
        removed.ForEach(manifest => tx.Remove(manifest));
        return removed;
    }

    /// <summary>Returns the manifests that no tag, stack, push or remaining index needs. Pure.</summary>
    private static IEnumerable<RegistryManifest> FindUnused(Snapshot state, Func<RegistryManifest, bool> isKept)
    {
        var all = state.GetAll<RegistryManifest>().ToList();
        if (all.TrueForAll(manifest => manifest.Tags.Count > 0))
            return [];
        var users = state.GetManifestUsers();
        return all.ExceptBy(
            all.Where(manifest => manifest.Tags.Count > 0 || users.Contains(manifest.GetIdentity()) || isKept(manifest))
                .SelectMany(state.Expand)
                .Select(manifest => manifest.GetIdentity()),
            manifest => manifest.GetIdentity()
        );
    }

    private bool IsHeld(RegistryManifest manifest) => leases.IsHeld(manifest.Repository, manifest.Descriptor.Digest);

    private List<RegistryManifest> Prune(Transaction tx, RegistryManifest[] batch, Actor actor)
    {
        var removed = FindUnused(tx.State, manifest => !batch.Contains(manifest) || IsHeld(manifest)).ToList();
        removed.ForEach(manifest => tx.Remove(manifest));
        if (removed.Count > 0)
            tx.AddEvent(
                actor.CreateEvent(
                    time.GetUtcNow(),
                    EventType.ImagePruned,
                    $"{actor} removed {removed.Count} unused images of {string.Join(", ", removed.Select(m => m.Repository).Distinct())} from the cluster's registry."
                )
            );
        return removed;
    }

    /// <returns>The manifests that were removed; null if there is no such image.</returns>
    private List<RegistryManifest>? Remove(
        Transaction tx,
        string repository,
        string reference,
        bool cascades,
        Actor actor
    )
    {
        if (tx.State.FindManifest(repository, reference) is not { } manifest)
            return null;
        var isTag = !ClusterRegistry.IsDigest(reference);
        if (!isTag)
            ThrowIfNeeded(tx.State, manifest);
        var candidates = (
            cascades ? tx.State.Expand(manifest)
            : isTag ? []
            : [manifest]
        ).ConvertAll(m => m.GetIdentity());
        tx.Put(manifest with { Tags = isTag ? [.. manifest.Tags.Except([reference])] : [] });
        var removed = FindUnused(tx.State, other => !candidates.Contains(other.GetIdentity())).ToList();
        removed.ForEach(unused => tx.Remove(unused));
        tx.AddEvent(
            actor.CreateEvent(
                time.GetUtcNow(),
                ImageEventType.Removed,
                $"{actor} removed image {ClusterRegistry.FormatName(repository, reference)}."
            )
        );
        return removed;
    }

    private static void ThrowIfNeeded(Snapshot state, RegistryManifest manifest)
    {
        var name = manifest.GetIdentity();
        if (state.GetManifestUsers()[name].Any())
            throw ApiProblemFactory.CreateConflict(
                $"Image {name} cannot be removed, because a stack runs it or can roll back to it. Remove only its tag, or remove the stack first."
            );
        if (
            state
                .GetManifests(manifest.Repository)
                .FirstOrDefault(index => index.Manifests.Any(child => child.Digest == manifest.Descriptor.Digest)) is
            { } parent
        )
            throw ApiProblemFactory.CreateConflict(
                $"Image {name} cannot be removed, because the index {parent.GetIdentity()} lists it. Remove the index first."
            );
    }

    private void DeleteBlobs(List<RegistryManifest> removed)
    {
        foreach (var manifest in removed)
            leases.Release(manifest.Repository, [manifest.Descriptor.Digest]);
        leases.Collect(removed.SelectMany(manifest => manifest.GetBlobs()).Select(blob => blob.Digest));
    }
}
