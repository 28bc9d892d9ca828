using Gantry.Model.Ingress;
using Gantry.Wire;
using Gantry.Worker.Docker;
using Gantry.Worker.Networking;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gantry.Worker.StateFiles;

/// <summary>State that a worker keeps in its data folder across restarts.</summary>
/// <param name="machineFolder">A folder that is not set back with the data folder; null if there is none.</param>
internal sealed class WorkerStateFiles(
    string folder,
    string? machineFolder,
    TimeProvider time,
    ILogger<WorkerStateFiles> log
) : BackgroundService
{
    private const string RoutesFile = "routes.json";

    private static readonly TimeSpan StalledAfter = TimeSpan.FromSeconds(20);

    private readonly JsonStateFile<StoredServiceDiscoveryState> _routes = new(
        Path.Combine(folder, RoutesFile),
        WorkerStateJsonContext.Default.StoredServiceDiscoveryState,
        time,
        log
    );

    private readonly JsonStateFile<IReadOnlyList<PulledImage>> _images = new(
        Path.Combine(folder, "images.json"),
        WorkerStateJsonContext.Default.IReadOnlyListPulledImage,
        time,
        log
    )
    {
        // An image whose record a power cut loses is never removed.
        DebounceDelay = TimeSpan.Zero,
    };

    private readonly List<JsonStateFile<FollowedRevision>> _revisions =
    [
        .. new[] { machineFolder, folder }
            .OfType<string>()
            .Select(parent => new JsonStateFile<FollowedRevision>(
                Path.Combine(parent, "revision.json"),
                WorkerStateJsonContext.Default.FollowedRevision,
                time,
                log
            )),
    ];

    private readonly JsonStateFile<IngressConfig> _ingress = new(
        Path.Combine(folder, "ingress.json"),
        JsonWithoutDefaults.GetTypeInfo<IngressConfig>(),
        time,
        log
    );

    private readonly JsonStateFile<IReadOnlyList<string>> _addresses = new(
        Path.Combine(folder, "addresses.json"),
        WorkerStateJsonContext.Default.IReadOnlyListString,
        time,
        log
    );

    // It changes every second, and no container survives a boot.
    private readonly JsonStateFile<LastContact> _contact = new(
        Path.Combine(machineFolder ?? folder, "contact.json"),
        WorkerStateJsonContext.Default.LastContact,
        time,
        log
    );

    public SavedTaskStore Tasks { get; } = new(Path.Combine(folder, "tasks"), time, log);

    /// <summary>Its owner writes it at once, so it is not flushed here.</summary>
    public JsonStateFile<IReadOnlyList<SavedSecret>> Secrets { get; } =
        new(
            Path.Combine(folder, "saved-secrets.json"),
            WorkerStateJsonContext.Default.IReadOnlyListSavedSecret,
            time,
            log
        );

    /// <summary>Whether a write to the data folder hangs. Each assignment and each change of a route causes one.</summary>
    public bool IsDiskStalled => _routes.WriteTime > StalledAfter || _revisions[^1].WriteTime > StalledAfter;

    /// <summary>Why such a write has failed; null if the last ones have succeeded.</summary>
    public string? DiskProblem => _routes.Problem ?? _revisions[^1].Problem;

    /// <summary>Whether the data folder is older than what this machine has followed since its boot.</summary>
    public bool IsSetBack() => LoadRevision() != _revisions[^1].Load(revision => revision);

    /// <summary>Returns the routes of the ingress, without keys and passwords; null if none are stored.</summary>
    public IngressConfig? LoadIngress() => _ingress.Load(config => config);

    public void Save(IngressConfig config) => _ingress.Put(config);

    /// <summary>Returns the time since the saved contact with a manager; zero if there is none.</summary>
    public TimeSpan LoadSilence() =>
        time.GetUtcNow() - _contact.Load(contact => contact)?.At is { Ticks: > 0 } silence ? silence : TimeSpan.Zero;

    public Task SaveContactAsync(CancellationToken ct) => _contact.TryWriteAsync(new LastContact(time.GetUtcNow()), ct);

    /// <inheritdoc cref="WorkerHello.Followed"/>
    public FollowedRevision? LoadRevision() =>
        _revisions.Select(file => file.Load(revision => revision)).FirstOrDefault(revision => revision is not null);

    public void Save(FollowedRevision revision) => _revisions.ForEach(file => file.Put(revision));

    /// <summary>Returns the addresses that this machine had when a manager last accepted it; empty if they are unknown.</summary>
    public IReadOnlyList<string> LoadAddresses() => _addresses.Load(addresses => addresses) ?? [];

    public void SaveAddresses(IReadOnlyList<string> addresses) => _addresses.Put(addresses);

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
        _ingress.Flush();
        _addresses.Flush();
        _revisions.ForEach(file => file.Flush());
    }

    /// <summary>Whether a worker has run on this data directory.</summary>
    public static bool ExistIn(string dataDirectory) => File.Exists(Path.Combine(dataDirectory, RoutesFile));

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        Task.WhenAll([
            _routes.RunAsync(stoppingToken),
            _images.RunAsync(stoppingToken),
            _ingress.RunAsync(stoppingToken),
            _addresses.RunAsync(stoppingToken),
            .. _revisions.Select(file => file.RunAsync(stoppingToken)),
        ]);
}

/// <summary>When a manager last answered, by the clock of this machine.</summary>
internal sealed record LastContact(DateTimeOffset At);
