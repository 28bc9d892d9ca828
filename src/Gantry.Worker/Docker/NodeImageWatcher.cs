using Gantry.Model.Nodes;
using Gantry.Model.Threading;
using Gantry.Wire;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gantry.Worker.Docker;

/// <summary>Keeps the list of images on the engine, for the manager: other nodes can get them from here.</summary>
internal sealed partial class NodeImageWatcher(
    IEngine engine,
    NodeImageCatalog catalog,
    TimeProvider time,
    ILogger<NodeImageWatcher> log
) : BackgroundService
{
    private static readonly TimeSpan ReconnectDelay = TimeSpan.FromSeconds(1);

    /// <summary>Events come in groups: a build with several tags, a clean-up.</summary>
    private static readonly TimeSpan DebounceDelay = TimeSpan.FromMilliseconds(50);

    private readonly ChangeSignal _changed = new();
    private volatile IReadOnlyList<NodeImage>? _images;

    /// <summary>The node's images, or null before the first query. The list is replaced whenever it changes.</summary>
    public IReadOnlyList<NodeImage>? Images => _images;

    /// <summary>Completes when <see cref="Images"/> changes.</summary>
    public Task Next => _changed.Next;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (true)
        {
            try
            {
                await ListenAsync(stoppingToken);
            }
            catch (Exception ex) when (!stoppingToken.IsCancellationRequested)
            {
                // Loop boundary. The engine's state is reported elsewhere; here the list only becomes outdated.
                LogLost(ex.Message);
            }

            await Task.Delay(ReconnectDelay, time, stoppingToken);
        }
    }

    private async Task ListenAsync(CancellationToken ct)
    {
        using var listening = CancellationTokenSource.CreateLinkedTokenSource(ct);
        await using var events = engine
            .WatchEventsAsync(
                EngineObjectFilter.None.With("type", "image"),
                since: EngineTimestamp.From(time.GetUtcNow()),
                ct
            )
            .GetAsyncEnumerator(listening.Token);
        var next = events.MoveNextAsync().AsTask();
        try
        {
            while (true)
            {
                await ListAsync(ct);
                if (!await next)
                    return;
                next = events.MoveNextAsync().AsTask();
                await Task.Delay(DebounceDelay, time, ct);
                while (next.IsCompletedSuccessfully && await next)
                    next = events.MoveNextAsync().AsTask();
            }
        }
        finally
        {
            // An enumerator cannot be disposed while it is reading, and its connection would stay open.
            await listening.CancelAsync();
            await ((Task)next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task ListAsync(CancellationToken ct)
    {
        var images = (await catalog.ListAsync(ct))
            .OrderBy(i => i.Id, StringComparer.Ordinal)
            .Select(catalog.Describe)
            .ToList();
        if (_images is { } known && JsonWithoutDefaults.AreEqual(known, images))
            return;
        _images = images;
        _changed.Raise();
    }

    [LoggerMessage(LogLevel.Debug, "Docker's image event stream ended; reconnecting: {Reason}")]
    private partial void LogLost(string reason);
}
