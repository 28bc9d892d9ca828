using Gantry.Store.Etcd;

namespace Gantry.Nodes.Replication;

/// <summary>Takes over when the leader is gone. See decision 0042.</summary>
internal sealed class LeaderCampaign(IManagerEtcd etcd, LeaderTracker tracker, ElectedLeader self, TimeProvider time)
{
    private long _challenge;
    private long _challengedAt;

    /// <returns>The state of the term that this manager has ended. It leads the next one.</returns>
    public async Task<ElectionState> WaitUntilElectedAsync(CancellationToken ct)
    {
        while (true)
        {
            await tracker.WaitUntilLeaderIsLostAsync(ct);
            try
            {
                if (await TryTakeOverAsync(ct) is { } ended)
                    return ended;
            }
            catch (EtcdRequestException)
            {
                // No quorum yet. If a takeover was saved after all, the next attempt finds its own name.
            }

            await Task.Delay(etcd.ElectionTimeout / 10, time, ct);
        }
    }

    private async Task<ElectionState?> TryTakeOverAsync(CancellationToken ct)
    {
        var state = await etcd.Election.ReadAsync(ct);
        tracker.ElectedAddress = state.Leader?.Address;
        if (!await IsVacantAsync(state, ct))
            return null;
        await etcd.EnsureCanLeadAsync(ct);
        return await etcd.Election.TryBeginNextTermAsync(state.Term, self, ct) ? state : null;
    }

    private async Task<bool> IsVacantAsync(ElectionState state, CancellationToken ct)
    {
        if (state.Leader is null || state.Leader.Node == self.Node)
            return true;

        // etcd's leader is kept on the leading manager. If it has moved here, the majority has lost that machine.
        if (state.Term == tracker.Term && await etcd.IsLeaderAsync(ct))
            return tracker.Leader is null;

        // Otherwise only the link from here may be broken, so the leader gets the chance to answer through etcd.
        if (state.Challenge != _challenge)
            (_challenge, _challengedAt) = (state.Challenge, time.GetTimestamp());
        if (time.GetElapsedTime(_challengedAt) < GetChallengeTimeout(state))
            return false;
        if (_challenge == 0)
            await etcd.Election.ChallengeAsync(state.Term, ct);
        return _challenge != 0;
    }

    // A leader that has not answered a ping yet is busiest: it loads the store and starts its loops.
    private TimeSpan GetChallengeTimeout(ElectionState state) =>
        (state.Term == tracker.Term ? 2 : 6) * etcd.ElectionTimeout;
}
