using Gantry.Worker.Docker;
using Gantry.Worker.Networking;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gantry.Worker.Memory;

/// <summary>State that a worker keeps in its data folder across restarts.</summary>
internal sealed class WorkerStateFiles(string folder, TimeProvider time, ILogger<WorkerStateFiles> log)
    : BackgroundService
{
    private readonly JsonStateFile<StoredServiceDiscoveryState> _routes = new(
        Path.Combine(folder, "routes.json"),
        WorkerStateJsonContext.Default.StoredServiceDiscoveryState,
        time,
        log
    );

    private readonly JsonStateFile<IReadOnlyList<PulledImage>> _images = new(
        Path.Combine(folder, "images.json"),
        WorkerStateJsonContext.Default.IReadOnlyListPulledImage,
        time,
        log
    );

    /// <summary>Null if nothing is stored.</summary>
    public ServiceDiscoveryState? LoadRoutes() => _routes.Load(stored => stored.ToKnown());

    public IReadOnlyList<PulledImage> LoadImages() => _images.Load(images => images) ?? [];

    public void Save(ServiceDiscoveryState state) => _routes.Put(StoredServiceDiscoveryState.From(state));

    public void Save(IReadOnlyList<PulledImage> images) => _images.Put(images);

    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        await base.StopAsync(cancellationToken);
        _routes.Flush();
        _images.Flush();
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        Task.WhenAll(_routes.RunAsync(stoppingToken), _images.RunAsync(stoppingToken));
}
