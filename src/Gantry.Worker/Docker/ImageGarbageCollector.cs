using Gantry.Model.Api;
using Gantry.Model.Services;
using Gantry.Worker.Docker.Wire;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gantry.Worker.Docker;

/// <summary>
/// Garbage-collects images that this worker pulled and that are no longer used. Never removes an image that was on the
/// node before.
/// </summary>
/// <param name="diskUsedShare">
/// Used share of the disk that holds the engine's images, 0 to 1; null when unknown.
/// </param>
internal sealed partial class ImageGarbageCollector(
    IEngine engine,
    PulledImages pulled,
    Func<string?, double?> diskUsedShare,
    TimeProvider time,
    ILogger<ImageGarbageCollector> log
) : BackgroundService
{
    private const double FullShare = 0.85;

    // An image unused for a day can wait another minute, and disks do not fill up faster than that.
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private volatile IReadOnlyList<string>? _keep;
    private string? _engineFolder;

    /// <summary>Sets the images that services still refer to. Nothing is removed before the first call.</summary>
    public void SetRetainedImages(IReadOnlyList<string> images) => _keep = images;

    /// <summary>Runs one collection. Called only by the loop and by tests.</summary>
    public async Task CollectAsync(CancellationToken ct)
    {
        if (_keep is not { } keep || pulled.All.Count == 0)
            return;

        _engineFolder = new EngineHostSettings().FindImageFolder(await engine.GetInfoAsync(ct));
        var images = await engine.Images.ListAsync(EngineObjectFilter.None, ct);
        var containers = await engine.Containers.ListAsync(EngineObjectFilter.None, all: true, ct);
        var plan = ImageGarbageCollectionPlan.Create(
            pulled.All,
            images,
            containers,
            keep,
            IsDiskFull(),
            time.GetUtcNow()
        );
        foreach (var id in plan.Gone)
            pulled.Forget(id);
        pulled.Use(plan.Used, time.GetUtcNow());
        var wasFull = IsDiskFull();
        foreach (var image in plan.ToRemove)
        {
            await RemoveAsync(image, ct);

            // Remove only as many as necessary; the others may be needed again.
            if (wasFull && !IsDiskFull())
                return;
        }
    }

    /// <summary>Removes now every image that a collection would remove a day later.</summary>
    /// <returns>The images that were removed, or would be in a dry run.</returns>
    public async Task<IReadOnlyList<PrunedImage>> PruneAsync(bool isDryRun, CancellationToken ct)
    {
        if (_keep is not { } keep)
            return [];

        var images = await engine.Images.ListAsync(EngineObjectFilter.None, ct);
        var containers = await engine.Containers.ListAsync(EngineObjectFilter.None, all: true, ct);
        List<PrunedImage> pruned = [];
        foreach (
            var image in ImageGarbageCollectionPlan
                .Create(pulled.All, images, containers, keep, isDiskFull: true, time.GetUtcNow())
                .ToRemove
        )
        {
            if (isDryRun || await RemoveAsync(image, ct))
                pruned.Add(
                    new PrunedImage(
                        ImageGarbageCollectionPlan.WithoutPlaceholders(image.RepoTags) is [var tag, ..]
                            ? tag
                            : image.Id,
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

    private bool IsDiskFull() => diskUsedShare(_engineFolder) > FullShare;

    /// <returns>Whether the image was removed.</returns>
    private async Task<bool> RemoveAsync(ImageSummary image, CancellationToken ct)
    {
        // A deploy may have referred to the image since the plan was made. If one does so during this call, its task
        // pulls the image again.
        var retained = (_keep ?? []).Select(ImageReferenceParser.ToFamiliarName).ToHashSet();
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
