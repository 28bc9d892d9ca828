using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Notifications;
using Gantry.Manager.State;
using Gantry.Model.Conditions;
using Gantry.Model.Ids;
using Gantry.Model.Notifications;
using Gantry.Nodes.Managers;
using Gantry.Nodes.Replication;

namespace Gantry.Nodes.Roles;

/// <summary>
/// Tells the channels that this manager has lost its leader, and that it has one again. Without a quorum nothing can be
/// queued in the store, so these messages are kept in memory, and each manager that is cut off sends its own.
/// </summary>
internal sealed class QuorumLossNotifier(FollowerApi follower, LeaderTracker tracker, string node, TimeProvider time)
{
    /// <summary>Much longer than an election.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private readonly IdGenerator _ids = IdGenerator.CreateSecure();
    private readonly Alert _alert = new(
        ConditionType.QuorumLost,
        node,
        $"Manager {node} has no leader",
        "It cannot reach a majority of the managers. Containers keep running, but failed ones may not be replaced.",
        "Start or reconnect the other managers. If they are lost for good, run 'gantry cluster recover' on this one."
    );

    public async Task RunAsync(CancellationToken ct)
    {
        while (true)
        {
            await Task.Delay(Interval, time, ct);
            if (tracker.Silence > Grace && await follower.FindCopyAsync(ct) is { Term: var term })
                await NotifyAsync(term.Store.Current, term.GetService<DataKeyCipher>(), ct);
        }
    }

    /// <summary>Returns when there is a leader again, and each channel was told or has refused for a while.</summary>
    private Task NotifyAsync(Snapshot state, DataKeyCipher cipher, CancellationToken ct)
    {
        var (sender, now) = (new NotificationSender(cipher, time), time.GetUtcNow());
        var isSilenced = state.GetAll<Silence>().Any(silence => silence.Covers(_alert, now));
        return Task.WhenAll(
            state
                .GetAll<NotificationChannel>()
                .Where(channel => !isSilenced && NotificationPlanner.Wants(channel, _alert))
                .Select(channel => NotifyAsync(state, sender, channel, ct))
        );
    }

    private async Task NotifyAsync(
        Snapshot state,
        NotificationSender sender,
        NotificationChannel channel,
        CancellationToken ct
    )
    {
        const int MaxFinalAttempts = 12;
        var lost = NotificationPlanner.Create(state, _alert, isResolved: false, _ids, time.GetUtcNow());
        var isTold = false;
        for (; tracker.Silence > Grace; await Task.Delay(Interval, time, ct))
            isTold = isTold || await sender.SendAsync(channel, lost, ct) is null;

        var over = NotificationPlanner.Create(state, _alert, isResolved: true, _ids, time.GetUtcNow());
        for (var i = 0; isTold && i < MaxFinalAttempts && await sender.SendAsync(channel, over, ct) is not null; i++)
            await Task.Delay(Interval, time, ct);
    }
}
