using System.Collections.Concurrent;
using Gantry.Manager.Crypto;
using Gantry.Manager.Leadership;
using Gantry.Model.Sources;
using Gantry.Store;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Features.Delivery.Sources;

/// <summary>
/// Starts the polls that are due. Stacks that follow the same repository share one, and a server that hangs delays no
/// other. The times are kept in memory, so that a poll without news writes nothing.
/// </summary>
internal sealed class SourcePollLoop(
    StateStore store,
    DataKeyCipher cipher,
    SourcePoller poller,
    TimeProvider time,
    ILogger<SourcePollLoop> log
) : SnapshotLoop(store, time, log)
{
    private const int MaxConcurrentPolls = 8;

    private static readonly TimeSpan BusyInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan ImageInterval = TimeSpan.FromSeconds(15);

    private readonly ConcurrentDictionary<string, DateTimeOffset> _fetchedAt = [];
    private readonly Dictionary<string, Poll> _polls = [];

    /// <summary>Returns when the last poll for a stack ended; null if this leader has made none.</summary>
    public DateTimeOffset? FindFetchTime(string stack) => _fetchedAt.TryGetValue(stack, out var at) ? at : null;

    public void RecordFetch(string stack) => _fetchedAt[stack] = Time.GetUtcNow();

    protected override async Task<TimeSpan?> ReconcileAsync(Snapshot state, CancellationToken ct)
    {
        ForgetRemovedSources();
        var now = Time.GetUtcNow();
        List<(GitSource Source, DateTimeOffset DueAt)> idle = [];
        foreach (var source in state.GetAll<GitSource>().Where(source => !SourceStateReader.IsPaused(state, source)))
        {
            if (_polls.GetValueOrDefault(source.Stack) is not { Work.IsCompleted: false })
                idle.Add((source, await GetDueTimeAsync(state, source, now)));
        }

        if (cipher.IsLocked)
            return GitSettings.DefaultInterval;
        if (idle.Exists(entry => entry.DueAt <= now))
        {
            var due = idle.GroupBy(entry => GetSharingKey(entry.Source))
                .Where(group => group.Any(entry => entry.DueAt <= now));
            foreach (
                var group in due.OrderBy(group => group.Min(entry => entry.DueAt))
                    .Take(MaxConcurrentPolls - ListRunning().Count)
            )
            {
                var work = PollAsync([.. group.Select(entry => entry.Source)], ct);
                foreach (var (source, _) in group)
                    _polls[source.Stack] = new Poll(work, source.PollRequests);
            }

            return BusyInterval;
        }

        return ListRunning().Count > 0 ? BusyInterval : idle.Min(entry => (TimeSpan?)(entry.DueAt - now));
    }

    protected override async Task StopAsync()
    {
        await Task.WhenAll(ListRunning()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _polls.Clear();
    }

    // Previews come and go, and a new source of the same name is due at once.
    private void ForgetRemovedSources()
    {
        foreach (var stack in _fetchedAt.Keys.Where(stack => Store.Current.FindByName<GitSource>(stack) is null))
        {
            if (_polls.GetValueOrDefault(stack) is { Work.IsCompleted: false })
                continue;
            _polls.Remove(stack);
            _fetchedAt.TryRemove(stack, out _);
        }
    }

    private async Task<DateTimeOffset> GetDueTimeAsync(Snapshot state, GitSource source, DateTimeOffset now)
    {
        var poll = _polls.GetValueOrDefault(source.Stack);
        var isWaiting = poll is not null && (await poll.Work).Contains(source.Stack);
        return
            source.PollRequests != (poll?.Requests ?? 0)
            || (isWaiting && !SourcePoller.MustWait(state, source.Stack, now))
            ? DateTimeOffset.MinValue
            : FindFetchTime(source.Stack) + GetInterval(source) ?? DateTimeOffset.MinValue;
    }

    // No webhook announces the image that a commit waits for.
    private static TimeSpan GetInterval(GitSource source)
    {
        var interval = source.Settings.Interval ?? GitSettings.DefaultInterval;
        return source.Wait is not null && interval > ImageInterval ? ImageInterval : interval;
    }

    private async Task<List<string>> PollAsync(List<GitSource> sources, CancellationToken ct)
    {
        try
        {
            return await poller.PollAsync(sources, ct);
        }
        finally
        {
            sources.ForEach(source => RecordFetch(source.Stack));
        }
    }

    private List<Task> ListRunning() =>
        [.. _polls.Values.Select(poll => poll.Work).Where(work => !work.IsCompleted).Distinct()];

    private string GetSharingKey(GitSource source) =>
        string.Join(
            '\n',
            [
                source.Settings.Url,
                source.PinnedRef ?? source.Settings.Ref,
                source.HostKey,
                cipher.CanOpen(source.SealedCredentials)
                    ? cipher.ComputeFingerprint(cipher.Open(source.SealedCredentials))
                    : source.Stack,
                // A user's rights differ by stack, and their loss ends the poll.
                source.Owner
                    is null
                    ? ""
                    : $"{source.Owner} {HasRights(source)}",
                .. source.Settings.AllowRules ?? [],
            ]
        );

    private bool HasRights(GitSource source) => SourceAccess.FindCaller(Store.Current, source) is not null;

    /// <param name="Work">Returns the stacks for which a new commit waits.</param>
    /// <param name="Requests">How many requests for an early poll it covers.</param>
    private sealed record Poll(Task<List<string>> Work, long Requests);
}
