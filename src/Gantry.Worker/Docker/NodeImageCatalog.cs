using System.Collections.Concurrent;
using Gantry.Model.Images;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Wire.Images;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Docker;

/// <summary>Tells which images this node has, and where each came from. See decision 0094.</summary>
internal sealed class NodeImageCatalog(IEngine engine, PulledImages pulled, TimeProvider time)
{
    // An image's content never changes, and inspecting takes an engine call for each.
    private readonly ConcurrentDictionary<string, ImageDetails> _inspected = new();

    /// <summary>Lists all images, with their present names.</summary>
    public async Task<List<ImageDetails>> ListAsync(CancellationToken ct)
    {
        var summaries = await engine.Images.ListAsync(EngineObjectFilter.None, ct);
        List<ImageDetails> images = [];
        foreach (var summary in summaries.DistinctBy(summary => summary.Id))
        {
            var details = _inspected.GetValueOrDefault(summary.Id) ?? await engine.Images.FindAsync(summary.Id, ct);
            if (details is null)
                continue;
            _inspected[summary.Id] = details;
            images.Add(
                details with
                {
                    RepoTags = ImageGarbageCollectionPlan.WithoutPlaceholders(summary.RepoTags),
                    RepoDigests = ImageGarbageCollectionPlan.WithoutPlaceholders(summary.RepoDigests),
                    Size = summary.Size,
                }
            );
        }

        foreach (var removed in _inspected.Keys.Except(summaries.Select(summary => summary.Id)))
            _inspected.TryRemove(removed, out _);
        return images;
    }

    /// <summary>Finds an image by a name, or by any ID or digest by which the cluster may know it.</summary>
    /// <param name="owner">Spares listing all images, if the service has run this one before.</param>
    public async Task<ImageDetails?> FindAsync(string image, ImageOwner? owner, CancellationToken ct)
    {
        if (await engine.Images.FindAsync(image, ct) is { } found)
            return found;
        if (ImageReferenceParser.GetIdOrDigest(image) is not { } id)
            return null;
        if (owner is not null && await engine.Images.FindAsync(KeptImageName.Format(owner, id), ct) is { } kept)
            return kept;
        return (await ListAsync(ct)).Find(other => Describe(other).Is(id));
    }

    /// <summary>Returns an image as the manager sees it. Only one that a registry has gets digests.</summary>
    public NodeImage Describe(ImageDetails image)
    {
        var origin = GetOrigin(image);
        return new NodeImage(image.Id, image.Size)
        {
            Tags = image.RepoTags,
            Digests = origin == ImageOrigin.Pulled ? ListDigests(image) : [],
            ContentId = image.ComputeContentId(),
            Origin = origin,
            CreatedAt = image.Created,
        };
    }

    /// <summary>Gives an image a tag that no later build takes from it. The image collector removes it again.</summary>
    /// <param name="name">A <see cref="KeptImageName"/>, whose ID must have been verified.</param>
    public async Task KeepAsync(ImageDetails image, string name, CancellationToken ct)
    {
        if (image.RepoTags.Contains(name))
            return;

        // First, so that no tag is left without a record. With containerd's image store, a tag brings a digest.
        var digest = ImageReferenceParser.WithDigest(name, image.Id);
        if (!pulled.HasReference(name))
            pulled.Add(image.Id, [name, digest], time.GetUtcNow(), GetOrigin(image));
        await engine.Images.TagAsync(image.Id, name, ct);
    }

    /// <summary>Records an image that this worker has just pulled or received.</summary>
    /// <param name="before">The images of the node before that.</param>
    public void RecordArrival(ImageDetails image, ImageOrigin origin, IReadOnlyList<ImageSummary> before)
    {
        _inspected.TryRemove(image.Id, out _);

        // We own only images of which neither the image nor its names were on the node before.
        var wasHere = before.Any(other => other.Id == image.Id);
        if (wasHere && !pulled.Has(image.Id))
            return;
        var foreign = before
            .SelectMany(other => other.RepoTags.Concat(other.RepoDigests))
            .Where(reference => !pulled.HasReference(reference))
            .ToHashSet();
        var references = image.RepoTags.Concat(image.RepoDigests).Where(reference => !foreign.Contains(reference));
        var keepsOrigin = wasHere && origin == ImageOrigin.Sent;
        pulled.Add(image.Id, [.. references], time.GetUtcNow(), keepsOrigin ? GetOrigin(image) : origin);
    }

    private static List<string> ListDigests(ImageDetails image) =>
        [.. image.RepoDigests.Where(digest => !KeptImageName.Is(digest) && !ClusterRegistry.Contains(digest))];

    private ImageOrigin GetOrigin(ImageDetails image)
    {
        var digests = ListDigests(image);
        var isPulled = RegistryEvidence.Exists(image.Id, digests, image.Identity, image.Manifests);
        if (isPulled)
            return ImageOrigin.Pulled;
        if (pulled.Find(image.Id) is not { } record)
            return ImageOrigin.Built;

        // A record without an origin is that of a pull, unless the engine would have said so.
        return record.Origin ?? (image.Identity is null && digests.Count > 0 ? ImageOrigin.Pulled : ImageOrigin.Sent);
    }
}
