using System.Text;
using Gantry.Host.Files;
using Gantry.Manager.Features.Observe.Notifications;
using Gantry.Model.Notifications;
using Microsoft.Extensions.Hosting;

namespace Gantry.Nodes.Managers;

/// <summary>
/// Tells the channels of a problem during which nothing can be queued in the store, and of its end. Each manager sends its
/// own messages. A file lists the channels that were told, because such a problem often ends with a restart or a recovery.
/// </summary>
/// <param name="file">The name of that file in the data directory.</param>
internal abstract class DirectNotifier(NodeContext node, RequestRouter router, string file) : BackgroundService
{
    /// <summary>Much longer than an election.</summary>
    protected static readonly TimeSpan Grace = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    /// <summary>With a leader, each attempt of a follower reads the whole store.</summary>
    private static readonly TimeSpan ResolveInterval = TimeSpan.FromMinutes(1);

    private readonly string _path = Path.Combine(node.DataDirectory, file);

    /// <summary>It is kept for repeated attempts, so that a receiver can drop duplicates by their ID.</summary>
    private Notification? _message;
    private HashSet<string>? _told;

    protected NodeContext Node => node;

    protected RequestRouter Router => router;

    protected abstract Alert Alert { get; }

    /// <summary>Whether the problem is known to have ended.</summary>
    protected abstract bool IsOver { get; }

    private HashSet<string> Told => _told ??= File.Exists(_path) ? [.. File.ReadLines(_path)] : [];

    /// <summary>Looks for the problem, and returns whether it has lasted long enough to be reported.</summary>
    protected abstract bool Detect();

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (true)
        {
            await Task.Delay(
                _message is { IsResolved: true } && Told.Count > 0 ? ResolveInterval : Interval,
                node.Time,
                stoppingToken
            );
            var isDue = Detect();
            if (
                (isDue || (IsOver && Told.Count > 0))
                && await FindTermAsync(stoppingToken) is { Store.Current.Settings.IsPausedCopy: false } term
            )
                await NotifyAsync(term, isResolved: !isDue, stoppingToken);
        }
    }

    private async Task<ManagerTerm?> FindTermAsync(CancellationToken ct) =>
        router.Term ?? (router.Follower is { } follower ? (await follower.FindCopyAsync(ct))?.Term : null);

    private async Task NotifyAsync(ManagerTerm term, bool isResolved, CancellationToken ct)
    {
        var (state, now) = (term.Store.Current, node.Time.GetUtcNow());
        if (!isResolved && state.GetAll<Silence>().Any(silence => silence.Covers(Alert, now)))
            return;
        if (_message?.IsResolved != isResolved)
            _message = NotificationPlanner.Create(state, Alert, isResolved, node.Platform.Ids, now);

        var sender = new NotificationSender(term.Cipher, node.Time);
        var channels = state.GetAll<NotificationChannel>().Where(channel => NotificationPlanner.Wants(channel, Alert));
        HashSet<string> told = [.. (await Task.WhenAll(channels.Select(SendAsync))).OfType<string>()];
        if (told.SetEquals(Told))
            return;
        _told = told;
        try
        {
            DurableFile.Write(_path, Encoding.UTF8.GetBytes(string.Join('\n', told)));
        }
        catch (IOException)
        {
            // The disk is full. The list in memory is enough unless the process restarts.
        }

        // Returns the name of the channel if the alert is open there afterwards.
        async Task<string?> SendAsync(NotificationChannel channel)
        {
            var isOpen = Told.Contains(channel.Name);
            if (isOpen == isResolved && await sender.SendAsync(channel, _message, ct) is { IsAccepted: true })
                isOpen = !isResolved;
            return isOpen ? channel.Name : null;
        }
    }
}
