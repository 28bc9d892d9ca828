using Gantry.Store;

namespace Gantry.Manager.BlobStorage;

/// <summary>
/// Protects the blobs of pushes in progress, to which no manifest refers yet, and deletes the blobs that nothing needs.
/// Both happen under one lock, so a blob that a client was told exists stays until its push has ended.
/// </summary>
internal sealed class PushLeases(StateStore store, BlobStore blobs, TimeProvider time)
{
    /// <summary>A push that has not contacted its repository for this long is abandoned.</summary>
    public static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(15);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, Lease> _leases = [];

    /// <summary>Keeps the repository's lease until the matching <see cref="EndUpload"/>.</summary>
    public void BeginUpload(string repository)
    {
        lock (_lock)
            Renew(repository).Uploads++;
    }

    public void EndUpload(string repository)
    {
        lock (_lock)
            Renew(repository).Uploads--;
    }

    /// <summary>Stores an uploaded blob for a push to the repository.</summary>
    /// <exception cref="RegistryException">The content has another digest.</exception>
    public Task CommitAsync(string repository, BlobWriter writer, string digest)
    {
        lock (_lock)
            Renew(repository).Digests.Add(writer.Digest);
        return writer.CommitAsync(digest);
    }

    /// <summary>Whether a client of the repository may read the blob.</summary>
    public bool IsVisible(string repository, string digest) =>
        IsHeld(repository, digest) || store.Current.HasBlob(repository, digest);

    public bool IsHeld(string repository, string digest)
    {
        lock (_lock)
            return _leases.GetValueOrDefault(repository)?.Digests.Contains(digest) == true;
    }

    /// <summary>Keeps an existing blob for a push to the repository.</summary>
    /// <param name="source">The repository that has the blob, if it is another one.</param>
    /// <returns>The blob's size in bytes; null if the client must upload it.</returns>
    public long? TryHold(string repository, string digest, string? source = null)
    {
        lock (_lock)
        {
            if (blobs.FindSize(digest) is not { } size || !IsVisible(source ?? repository, digest))
                return null;
            Renew(repository).Digests.Add(digest);
            return size;
        }
    }

    /// <summary>Keeps these blobs too, if they still exist.</summary>
    /// <returns>All blobs that the lease keeps.</returns>
    public List<string> Hold(string repository, IEnumerable<string> digests)
    {
        lock (_lock)
        {
            var held = Renew(repository).Digests;
            held.UnionWith(digests);
            return [.. held];
        }
    }

    /// <summary>Ends the protection of blobs, unless another upload to the repository may rely on them.</summary>
    public void Release(string repository, IEnumerable<string> digests)
    {
        lock (_lock)
        {
            if (_leases.GetValueOrDefault(repository) is { Uploads: 0 } lease)
                lease.Digests.ExceptWith(digests);
        }
    }

    /// <summary>Whether a blob was uploaded to the repository whose manifest has not arrived yet.</summary>
    public bool AwaitsManifest(string repository)
    {
        lock (_lock)
            return _leases
                    .GetValueOrDefault(repository)
                    ?.Digests.Any(digest => !store.Current.HasBlob(repository, digest)) == true;
    }

    public HashSet<string> ListHeld()
    {
        lock (_lock)
            return [.. _leases.Values.SelectMany(lease => lease.Digests)];
    }

    /// <summary>Deletes those of the blobs that no manifest and no push needs.</summary>
    /// <returns>The size in bytes of what was deleted, or would be in a dry run.</returns>
    public long Collect(IEnumerable<string> digests, bool isDryRun = false)
    {
        lock (_lock)
        {
            // A restored store may lack manifests that the user still wants to get back.
            var state = store.Current;
            if (state.Settings.IsRestoring)
                return 0;
            var garbage = digests.Except(state.GetReferencedBlobs()).Except(ListHeld()).ToList();
            var bytes = garbage.Sum(digest => blobs.FindSize(digest) ?? 0);
            if (!isDryRun)
                garbage.ForEach(blobs.Delete);
            return bytes;
        }
    }

    /// <summary>Deletes the blobs of abandoned pushes.</summary>
    public void Expire()
    {
        lock (_lock)
        {
            foreach (var (repository, lease) in _leases.ToList())
            {
                if (lease.Uploads > 0 || time.GetElapsedTime(lease.RenewedAt) < IdleTimeout)
                    continue;
                _leases.Remove(repository);
                Collect(lease.Digests);
            }
        }
    }

    private Lease Renew(string repository)
    {
        if (!_leases.TryGetValue(repository, out var lease))
            _leases[repository] = lease = new Lease();
        lease.RenewedAt = time.GetTimestamp();
        return lease;
    }

    private sealed class Lease
    {
        public HashSet<string> Digests { get; } = [];

        public int Uploads { get; set; }

        public long RenewedAt { get; set; }
    }
}
