using Gantry.Manager.BlobStorage;
using Gantry.Model.Events;
using Gantry.Model.Images;
using Gantry.Model.Nodes;
using Gantry.Store;

namespace Gantry.Manager.Features.Delivery.Images;

/// <summary>Completes a push: stores a manifest whose blobs were uploaded, and moves its tag. Safe to repeat.</summary>
internal sealed class PushManifestOperation(
    StateStore store,
    BlobStore blobs,
    PushLeases leases,
    BlobReplicas replicas,
    TimeProvider time
)
{
    /// <summary>Returns when a majority of the managers has the whole image.</summary>
    /// <param name="reference">A tag, the manifest's digest, or null for neither.</param>
    /// <exception cref="RegistryException">The manifest is invalid, or refers to content that is not there.</exception>
    public async Task<RegistryManifest> RunAsync(
        string repository,
        string? reference,
        byte[] json,
        string? contentType,
        Actor actor,
        CancellationToken ct
    )
    {
        var manifest = ManifestParser.Parse(repository, json, contentType, time.GetUtcNow());
        var tag = reference is not null && ClusterRegistry.IsTag(reference) ? reference : null;
        var digests = manifest.GetBlobs().Select(blob => blob.Digest).ToList();
        leases.BeginUpload(repository);
        try
        {
            foreach (var blob in manifest.GetBlobs().Skip(1))
            {
                if (leases.TryHold(repository, blob.Digest) != blob.Size)
                    throw CreateMissingError(repository, blob);
            }

            using (var writer = blobs.CreateWriter(DiskBudget.Deploy))
            {
                await writer.AppendAsync(new MemoryStream(json), store.Current.Settings.RegistryMaxBytes, ct);
                await leases.CommitAsync(repository, writer, tag is null ? reference ?? writer.Digest : writer.Digest);
            }

            await replicas.WaitForMajorityAsync(digests, ct);
            await store.UpdateAsync(tx => Apply(tx, manifest, tag, actor), ct);
        }
        finally
        {
            leases.EndUpload(repository);
        }

        // Another push may rely on the same layers.
        if (!leases.AwaitsManifest(repository))
            leases.Release(repository, digests.Skip(1));
        // A manifest without a tag stays held, because an index or a deploy is about to refer to it.
        leases.Release(
            repository,
            digests.Take(tag is null ? 0 : 1).Concat(manifest.Manifests.Select(child => child.Digest))
        );
        return manifest;
    }

    private static void Apply(Transaction tx, RegistryManifest pushed, string? tag, Actor actor)
    {
        var repository = pushed.Repository;
        if (pushed.Manifests.FirstOrDefault(m => tx.State.FindManifest(repository, m.Digest) is null) is { } missing)
            throw CreateMissingError(repository, missing);
        var existing = tx.State.FindManifest(repository, pushed.Descriptor.Digest);
        if (existing is not null && (tag is null || existing.Tags.Contains(tag)))
            return;

        var manifest = existing ?? pushed;
        if (tag is not null)
        {
            if (tx.State.FindManifest(repository, tag) is { } previous)
                tx.Put(previous with { Tags = [.. previous.Tags.Except([tag])] });
            manifest = manifest with { Tags = [.. manifest.Tags.Append(tag).Order(StringComparer.Ordinal)] };
        }

        tx.Put(manifest);
        var name = tag is null
            ? manifest.GetIdentity()
            : $"{ClusterRegistry.FormatName(repository, tag)} ({manifest.Descriptor.Digest})";
        tx.AddEvent(actor.CreateEvent(pushed.PushedAt, ImageEventType.Pushed, $"{actor} pushed image {name}."));
    }

    private static RegistryException CreateMissingError(string repository, ContentDescriptor content) =>
        new(
            400,
            RegistryErrorCode.ManifestBlobUnknown,
            $"The manifest refers to {content.Digest} of {content.Size} bytes, which {repository} does not have. Push the image again."
        );
}
