using System.Text;
using Gantry.Host.Files;
using Gantry.Manager.Features.Notifications;
using Gantry.Model.Conditions;
using Gantry.Model.Notifications;
using Microsoft.Extensions.Hosting;

namespace Gantry.Nodes.Managers;

/// <summary>
/// Tells the channels that this manager has lost its leader, and that it has one again. Without a quorum nothing can be
/// queued in the store, so each manager that is cut off sends its own messages. A file lists the channels that were told,
/// because the loss often ends with a restart or a recovery.
/// </summary>
internal sealed class QuorumLossNotifier(NodeContext node, RequestRouter router) : BackgroundService
{
    /// <summary>Much longer than an election.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    /// <summary>With a leader, each attempt of a follower reads the whole store.</summary>
    private static readonly TimeSpan ResolveInterval = TimeSpan.FromMinutes(1);

    private readonly string _path = Path.Combine(node.DataDirectory, "quorum-alerts");
    private readonly Alert _alert = new(
        ConditionType.QuorumLost,
        node.Settings.Name,
        $"Manager {node.Settings.Name} has no leader",
        "It cannot reach a majority of the managers. Containers keep running, but failed ones may not be replaced.",
        "Start or reconnect the other managers. If they are lost for good, run 'gantry cluster recover' on this one."
    );

    /// <summary>It is kept for repeated attempts, so that a receiver can drop duplicates by their ID.</summary>
    private Notification? _message;
    private HashSet<string>? _told;

    private HashSet<string> Told => _told ??= File.Exists(_path) ? [.. File.ReadLines(_path)] : [];

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (true)
        {
            await Task.Delay(
                _message is { IsResolved: true } && Told.Count > 0 ? ResolveInterval : Interval,
                node.Time,
                stoppingToken
            );
            var isLost = router.Follower?.Silence > Grace;
            if ((isLost || (router.HasLeader && Told.Count > 0)) && await FindTermAsync(stoppingToken) is { } term)
                await NotifyAsync(term, isResolved: !isLost, stoppingToken);
        }
    }

    private async Task<ManagerTerm?> FindTermAsync(CancellationToken ct) =>
        router.Term ?? (router.Follower is { } follower ? (await follower.FindCopyAsync(ct))?.Term : null);

    private async Task NotifyAsync(ManagerTerm term, bool isResolved, CancellationToken ct)
    {
        var (state, now) = (term.Store.Current, node.Time.GetUtcNow());
        if (!isResolved && state.GetAll<Silence>().Any(silence => silence.Covers(_alert, now)))
            return;
        if (_message?.IsResolved != isResolved)
            _message = NotificationPlanner.Create(state, _alert, isResolved, node.Platform.Ids, now);

        var sender = new NotificationSender(term.Cipher, node.Time);
        var channels = state.GetAll<NotificationChannel>().Where(channel => NotificationPlanner.Wants(channel, _alert));
        HashSet<string> told = [.. (await Task.WhenAll(channels.Select(SendAsync))).OfType<string>()];
        if (told.SetEquals(Told))
            return;
        _told = told;
        DurableFile.Write(_path, Encoding.UTF8.GetBytes(string.Join('\n', told)));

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
