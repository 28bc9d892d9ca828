using Gantry.Model.Nodes;

namespace Gantry.Worker.Docker;

/// <summary>The images that this worker pulled, received or tagged. Image collection may remove only these.</summary>
/// <param name="onChanged">Called with the full list after each change, to store it in the worker's memory.</param>
internal sealed class PulledImages(IReadOnlyList<PulledImage> stored, Action<IReadOnlyList<PulledImage>> onChanged)
{
    /// <summary>A smaller value would only write the memory file more often.</summary>
    private static readonly TimeSpan Precision = TimeSpan.FromHours(1);

    private readonly Lock _lock = new();
    private readonly SortedDictionary<string, PulledImage> _images = new(
        stored.ToDictionary(i => i.Id),
        StringComparer.Ordinal
    );

    public IReadOnlyList<PulledImage> All
    {
        get
        {
            lock (_lock)
                return [.. _images.Values];
        }
    }

    public bool Has(string id)
    {
        lock (_lock)
            return _images.ContainsKey(id);
    }

    public PulledImage? Find(string id)
    {
        lock (_lock)
            return _images.GetValueOrDefault(id);
    }

    public bool HasReference(string reference)
    {
        lock (_lock)
            return _images.Values.Any(i => i.References.Contains(reference));
    }

    /// <summary>Adds an image. A reference belongs to one image only, so it is removed from the previous one.</summary>
    public void Add(
        string id,
        IReadOnlyList<string> references,
        DateTimeOffset now,
        ImageOrigin origin = ImageOrigin.Pulled
    ) =>
        Change(() =>
        {
            foreach (
                var other in _images.Values.Where(i => i.Id != id && i.References.Intersect(references).Any()).ToList()
            )
                _images[other.Id] = other with { References = [.. other.References.Except(references)] };
            var known = _images.GetValueOrDefault(id)?.References ?? [];
            _images[id] = new PulledImage(id, [.. known.Union(references)], now, PulledAt: now, origin);
        });

    public void Use(IReadOnlyCollection<string> ids, DateTimeOffset now)
    {
        var stale = All.Where(i => ids.Contains(i.Id) && now - i.LastUsed >= Precision).ToList();
        if (stale.Count > 0)
            Change(() => stale.ForEach(i => _images[i.Id] = _images[i.Id] with { LastUsed = now }));
    }

    public void Forget(string id) => Change(() => _images.Remove(id));

    private void Change(Action change)
    {
        lock (_lock)
        {
            change();
            onChanged([.. _images.Values]);
        }
    }
}

/// <summary>An image that this worker put on the node, or gave a tag to keep it.</summary>
/// <param name="Id"><c>sha256:…</c>.</param>
/// <param name="References">
/// The references by which the image was pulled. We remove only these, not other tags of the image.
/// </param>
/// <param name="LastUsed">When the image was last seen in use by a container or a kept revision.</param>
/// <param name="PulledAt">Null when the image was pulled by a release that did not record the time.</param>
/// <param name="Origin">Null when the image was pulled or received by a release that did not record which.</param>
internal sealed record PulledImage(
    string Id,
    IReadOnlyList<string> References,
    DateTimeOffset LastUsed,
    DateTimeOffset? PulledAt = null,
    ImageOrigin? Origin = null
);
