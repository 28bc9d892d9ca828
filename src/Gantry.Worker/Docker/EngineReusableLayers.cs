using Gantry.Wire.Images;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Docker;

/// <summary>
/// The layers of this node's engine that spare sending an image whole. If the engine must export an image for them,
/// that begins at once, while the sender exports its own.
/// </summary>
internal sealed class EngineReusableLayers : IReusableLayers, IAsyncDisposable
{
    private readonly SavedImages.Lease? _base;
    private readonly SavedImages.Lease? _previous;
    private readonly IReadOnlyList<string> _baseLayers = [];
    private readonly bool _needsBlobs;

    /// <param name="candidates">The images that the sender may use, and learn of.</param>
    /// <param name="isPrevious">Whether a tag is that of an earlier version of the image.</param>
    /// <param name="hasContainerdStore">
    /// That store runs an image without the files of known layers too, but then cannot export it. So a new image must
    /// refer to the files that it has.
    /// </param>
    public EngineReusableLayers(
        SavedImages saved,
        IReadOnlyList<string> layers,
        IReadOnlyList<ImageDetails> candidates,
        Func<string, bool> isPrevious,
        bool hasContainerdStore
    )
    {
        var ranked = candidates
            .OrderByDescending(image => CountShared(image.Layers, layers))
            .ThenByDescending(image => image.RepoTags.Any(isPrevious))
            .ThenByDescending(image => image.Created)
            .ToList();
        var best = ranked.FirstOrDefault(image => CountShared(image.Layers, layers) > 0);
        var previous = ranked.Find(image => image.RepoTags.Any(isPrevious)) ?? best;
        _baseLayers = best?.Layers ?? [];
        _needsBlobs = hasContainerdStore;
        _base = best is not null && hasContainerdStore ? saved.Open(best.Id) : null;
        _previous = previous is null ? null : saved.Open(previous.Id);
    }

    public async Task<IReadOnlyList<ImageLayer>> ListKnownAsync(ImageParts image, CancellationToken ct)
    {
        // The engine reuses a layer only on top of the same parents, so it needs the file of one that occurs again.
        var count = CountShared(_baseLayers, image.DiffIds);
        var known = image.DiffIds.Take(count).Except(image.DiffIds.Skip(count)).ToList();
        if (!_needsBlobs)
            return known.ConvertAll(diffId => ImageLayer.CreateUncompressed(diffId, bytes: 0, open: null));
        var stored = await ListLayersAsync(_base, ct);
        return
        [
            .. stored
                .Where(layer => known.Contains(layer.DiffId))
                .Select(layer => new ImageLayer(layer.DiffId, layer.Blob, open: null)),
        ];
    }

    public Task<IReadOnlyCollection<ImageLayer>> ListPreviousAsync(CancellationToken ct) =>
        ListLayersAsync(_previous, ct);

    public async ValueTask DisposeAsync()
    {
        foreach (var lease in ((SavedImages.Lease?[])[_base, _previous]).OfType<SavedImages.Lease>())
            await lease.DisposeAsync();
    }

    private static int CountShared(IReadOnlyList<string> one, IReadOnlyList<string> other) =>
        one.Zip(other).TakeWhile(pair => pair.First == pair.Second).Count();

    private static async Task<IReadOnlyCollection<ImageLayer>> ListLayersAsync(
        SavedImages.Lease? lease,
        CancellationToken ct
    )
    {
        try
        {
            return lease is null ? [] : (await lease.Image.WaitAsync(ct)).Layers;
        }
        catch (Exception ex) when (ex is EngineException or IOException or InvalidDataException)
        {
            // The image was removed meanwhile, or the disk has no room for its copy. The sender can do without.
            return [];
        }
    }
}
