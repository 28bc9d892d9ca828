using System.Threading.Channels;
using Gantry.Store.Etcd;

namespace Gantry.Nodes.Replication;

/// <summary>Asks the quorum whether a term still holds: regularly, and before each request. Answers challenges.</summary>
internal sealed class LeadershipMonitor : IAsyncDisposable
{
    /// <summary>Long enough for etcd to elect a leader of its own twice.</summary>
    private const int ElectionTimeoutsWithoutQuorum = 6;

    private readonly CancellationTokenSource _stopping = new();
    private readonly Channel<bool> _requests = Channel.CreateBounded<bool>(1);
    private TaskCompletionSource _nextRead = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public LeadershipMonitor(IManagerEtcd etcd, long term, TimeProvider time) =>
        Lost = RunAsync(etcd, term, time, _stopping.Token);

    /// <summary>Completes, with the reason, when the term has ended or cannot be confirmed.</summary>
    public Task<string> Lost { get; }

    /// <summary>While false, a manager that challenges this leader takes over.</summary>
    public bool AnswersChallenges { get; set; } = true;

    /// <summary>Waits for a read that begins after this call. One read serves all callers that wait for it.</summary>
    public async Task<bool> ConfirmAsync()
    {
        var read = Volatile.Read(ref _nextRead).Task;
        _requests.Writer.TryWrite(true);
        return await Task.WhenAny(Lost, read) == read;
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await Lost;
        _stopping.Dispose();
    }

    private async Task<string> RunAsync(IManagerEtcd etcd, long term, TimeProvider time, CancellationToken ct)
    {
        await using var timer = time.CreateTimer(
            _ => _requests.Writer.TryWrite(true),
            null,
            TimeSpan.Zero,
            etcd.ElectionTimeout / 2
        );
        var timeout = ElectionTimeoutsWithoutQuorum * etcd.ElectionTimeout;
        try
        {
            while (true)
            {
                await _requests.Reader.ReadAsync(ct);
                var read = Interlocked.Exchange(
                    ref _nextRead,
                    new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
                );
                var state = await etcd.Election.ReadAsync(ct).WaitAsync(timeout, time, ct);
                if (state.Term != term)
                    return $"{state.Leader?.Address} has taken over";
                read.SetResult();
                if (state.Challenge != 0 && AnswersChallenges)
                    await etcd.Election.AnswerChallengeAsync(term, ct).WaitAsync(timeout, time, ct);
            }
        }
        catch (Exception ex) when (ex is EtcdRequestException or TimeoutException or OperationCanceledException)
        {
            return etcd.Membership.Group.HasExternalEtcd
                ? "it cannot reach a quorum of etcd"
                : "it cannot reach a majority of the managers";
        }
    }
}
