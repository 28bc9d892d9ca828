using Gantry.Model.Api;
using Gantry.Model.Images;
using Gantry.Worker.Docker.Wire;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gantry.Worker.Docker;

/// <summary>
/// Garbage-collects images that this worker pulled or tagged, and that are no longer used. Never removes an image that has
/// a name from somebody else.
/// </summary>
/// <param name="diskUsedShare">
/// Used share of the disk that holds the engine's images, 0 to 1; null when unknown.
/// </param>
internal sealed partial class ImageGarbageCollector(
    IEngine engine,
    NodeImageCatalog catalog,
    PulledImages pulled,
    RegistryImageCheck registries,
    Func<string?, double?> diskUsedShare,
    TimeProvider time,
    ILogger<ImageGarbageCollector> log
) : BackgroundService
{
    private const double FullShare = 0.85;

    // An image unused for a day can wait another minute, and disks do not fill up faster than that.
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    // A disk can stay full for weeks, and registries limit the number of requests.
    private static readonly TimeSpan RegistryInterval = TimeSpan.FromMinutes(10);

    // An image counts as used when a list shows a container of it. The engine needs much CPU for such a list.
    private static readonly TimeSpan ContainerListInterval = TimeSpan.FromHours(1);

    private volatile IReadOnlyList<string>? _keep;
    private volatile IReadOnlyList<string> _spare = [];
    private DateTimeOffset _nextRegistryCheck;
    private DateTimeOffset _nextContainerList;
    private string? _engineFolder;

    /// <summary>Sets the images that services still refer to. Nothing is removed before the first call.</summary>
    /// <param name="images">Null if they are unchanged.</param>
    /// <param name="spare">Those of them that only old revisions refer to; null if they are unchanged.</param>
    public void SetRetainedImages(IReadOnlyList<string>? images, IReadOnlyList<string>? spare = null) =>
        (_spare, _keep) = (spare ?? _spare, images ?? _keep);

    /// <summary>Runs one collection. Called only by the loop and by tests.</summary>
    public async Task CollectAsync(CancellationToken ct)
    {
        if (_keep is not { } keep)
            return;
        await KeepRetainedAsync(keep, ct);
        if (pulled.All.Count == 0)
            return;

        _engineFolder = new EngineHostSettings().FindImageFolder(await engine.GetInfoAsync(ct));
        var images = await engine.Images.ListAsync(EngineObjectFilter.None, ct);
        var wasFull = IsDiskFull();
        var (plan, containers) = await PlanAsync(images, keep, wasFull, ct);
        foreach (var id in plan.Gone)
            pulled.Forget(id);
        pulled.Use(plan.Used, time.GetUtcNow());
        foreach (var tag in plan.ToUntag)
            await engine.Images.RemoveAsync(tag, force: false, ct);
        var spare =
            wasFull && time.GetUtcNow() >= _nextRegistryCheck ? await FindSpareAsync(plan, images, containers, ct) : [];

        if (plan.ToRemove.Count + spare.Count == 0)
            return;

        // This may be the only copy of an image from no registry.
        var fromRegistries = await ListFromRegistriesAsync(ct);
        foreach (var image in plan.ToRemove.Concat(spare).OrderBy(image => !fromRegistries.Contains(image.Id)))
        {
            await RemoveAsync(image, ct);

            // Remove only as many as necessary; the others may be needed again.
            if (wasFull && !IsDiskFull())
                return;
        }
    }

    /// <summary>Removes now every image that a collection would remove a day later, or because the disk is full.</summary>
    /// <returns>The images that were removed, or would be in a dry run.</returns>
    public async Task<IReadOnlyList<PrunedImage>> PruneAsync(bool isDryRun, CancellationToken ct)
    {
        if (_keep is not { } keep)
            return [];

        await KeepRetainedAsync(keep, ct);
        var images = await engine.Images.ListAsync(EngineObjectFilter.None, ct);
        var containers = await engine.Containers.ListAsync(EngineObjectFilter.None, all: true, ct);
        var plan = ImageGarbageCollectionPlan.Create(
            pulled.All,
            images,
            containers,
            keep,
            isDiskFull: true,
            time.GetUtcNow()
        );
        _engineFolder ??= new EngineHostSettings().FindImageFolder(await engine.GetInfoAsync(ct));
        var spare = IsDiskFull() ? await FindSpareAsync(plan, images, containers, ct) : [];
        List<PrunedImage> pruned = [];
        foreach (var image in plan.ToRemove.Concat(spare))
        {
            if (isDryRun || await RemoveAsync(image, ct))
                pruned.Add(
                    new PrunedImage(
                        ImageGarbageCollectionPlan.WithoutPlaceholders(image.RepoTags).MinBy(KeptImageName.Is)
                            ?? image.Id,
                        image.Size
                    )
                );
        }

        return pruned;
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(Interval, time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            try
            {
                await CollectAsync(stoppingToken);
            }
            catch (EngineException ex)
            {
                LogLater(ex.Message);
            }
        }
    }

    private async Task<(ImageGarbageCollectionPlan, IReadOnlyList<ContainerSummary>)> PlanAsync(
        IReadOnlyList<ImageSummary> images,
        IReadOnlyList<string> keep,
        bool isDiskFull,
        CancellationToken ct
    )
    {
        var now = time.GetUtcNow();

        // A container can only keep an image.
        var plan = ImageGarbageCollectionPlan.Create(pulled.All, images, containers: [], keep, isDiskFull, now);
        if (plan is { ToRemove: [], ToUntag: [] } && !isDiskFull && now < _nextContainerList)
            return (plan, []);

        var containers = await engine.Containers.ListAsync(EngineObjectFilter.None, all: true, ct);
        _nextContainerList = now + ContainerListInterval;
        return (ImageGarbageCollectionPlan.Create(pulled.All, images, containers, keep, isDiskFull, now), containers);
    }

    /// <summary>Tags the images from no registry that a revision can return to, also if no task has run them here.</summary>
    private async Task KeepRetainedAsync(IReadOnlyList<string> keep, CancellationToken ct)
    {
        var tags = keep.Where(KeptImageName.Is).ToLookup(KeptImageName.FindId);
        foreach (var image in tags.Count == 0 ? [] : await catalog.ListAsync(ct))
        {
            var described = catalog.Describe(image);
            foreach (var id in described.Digests is [] ? new[] { image.Id, described.Identity }.Distinct() : [])
            {
                if (tags[id].FirstOrDefault() is { } tag && !tags[id].Intersect(image.RepoTags).Any())
                    await catalog.KeepAsync(image, tag, ct);
            }
        }
    }

    private async Task<HashSet<string>> ListFromRegistriesAsync(CancellationToken ct) =>
        [
            .. (await catalog.ListAsync(ct))
                .Where(image => catalog.Describe(image).Digests is not [])
                .Select(image => image.Id),
        ];

    private bool IsDiskFull() => diskUsedShare(_engineFolder) > FullShare;

    private List<string> GetNeededImages() => [.. (_keep ?? []).Except(_spare)];

    /// <summary>Returns the images that the plan keeps only for old revisions, and that a rollback could pull again.</summary>
    private async Task<List<ImageSummary>> FindSpareAsync(
        ImageGarbageCollectionPlan plan,
        IReadOnlyList<ImageSummary> images,
        IReadOnlyList<ContainerSummary> containers,
        CancellationToken ct
    )
    {
        var spare = ImageGarbageCollectionPlan
            .Create(pulled.All, images, containers, GetNeededImages(), isDiskFull: true, time.GetUtcNow())
            .ToRemove.IntersectBy(plan.Used.Intersect(await ListFromRegistriesAsync(ct)), image => image.Id)
            .ToList();
        var canPull = await Task.WhenAll(spare.Select(image => registries.CanPullAsync(image, images, containers, ct)));
        if (canPull.Contains(false))
            _nextRegistryCheck = time.GetUtcNow() + RegistryInterval;
        return [.. spare.Where((_, index) => canPull[index])];
    }

    /// <returns>Whether the image was removed.</returns>
    private async Task<bool> RemoveAsync(ImageSummary image, CancellationToken ct)
    {
        // A deploy may have referred to the image since the plan was made. If one does so during this call, its task
        // pulls the image again.
        var retained = ImageGarbageCollectionPlan.Normalize(GetNeededImages());
        if (ImageGarbageCollectionPlan.IsRetained(image, retained))
            return false;
        try
        {
            // Without force, so that the engine refuses to remove an image that a container uses.
            foreach (var name in ImageGarbageCollectionPlan.GetNamesToRemove(image))
                await engine.Images.RemoveAsync(name, force: false, ct);
            pulled.Forget(image.Id);
            LogRemoved(string.Join(", ", image.RepoTags.Concat(image.RepoDigests)), image.Id);
            return true;
        }
        catch (EngineException ex) when (ex.Failure == EngineFailureReason.Refused)
        {
            LogStays(image.Id, ex.Message);
            return false;
        }
    }

    [LoggerMessage(LogLevel.Information, "Removed unused image {Names} ({ImageId})")]
    private partial void LogRemoved(string names, string imageId);

    [LoggerMessage(LogLevel.Debug, "Could not remove image {ImageId}: {Reason}")]
    private partial void LogStays(string imageId, string reason);

    [LoggerMessage(LogLevel.Debug, "Image cleanup postponed: {Reason}")]
    private partial void LogLater(string reason);
}
