using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Leadership;
using Gantry.Manager.Transport;
using Gantry.Model.Events;
using Gantry.Model.Sources;
using Gantry.Model.Threading;
using Gantry.Store;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Features.Delivery.Sources;

/// <summary>
/// Posts the status of a source's commit whenever it differs from the last one that was accepted. Each source has its own task, and no
/// deploy waits for it.
/// </summary>
internal sealed class CommitStatusLoop(
    StateStore store,
    DataKeyCipher cipher,
    CommitReader reader,
    ServerRuntimeStatus server,
    TimeProvider time,
    ILogger<CommitStatusLoop> log
) : SnapshotLoop(store, time, log)
{
    private const int MaxPendingCommits = 20;

    private static readonly Backoff RetryBackoff = new(TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(5));
    private static readonly TimeSpan BusyInterval = TimeSpan.FromSeconds(1);

    private readonly Dictionary<string, Attempt> _attempts = [];

    protected override TimeSpan MinInterval => TimeSpan.FromMilliseconds(250);

    protected override async Task<TimeSpan?> ReconcileAsync(Snapshot state, CancellationToken ct)
    {
        if (state.Settings.IsPausedCopy)
            return null;
        var isBusy = false;
        foreach (var source in state.GetAll<GitSource>())
        {
            if (CommitStatusRules.FindNext(state, source) is not { } status)
                continue;
            isBusy = true;
            if (!cipher.IsLocked)
                await StartIfDueAsync(source, status, ct);
        }

        return isBusy ? BusyInterval : null;
    }

    protected override async Task StopAsync()
    {
        Task all = Task.WhenAll(_attempts.Values.Select(attempt => attempt.Work));
        await all.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _attempts.Clear();
    }

    private async Task StartIfDueAsync(GitSource source, CommitStatus status, CancellationToken ct)
    {
        var last = _attempts.GetValueOrDefault(source.Stack);
        // The snapshot of this pass may be older than the result of the last attempt.
        if (last is { Work.IsCompleted: false } || Store.Current.FindByName<GitSource>(source.Stack) != source)
            return;

        // The last request of a removed preview must not arrive after its final status.
        if (status.Preview is { } preview && _attempts.GetValueOrDefault(preview) is { Work.IsCompleted: false })
            return;

        // A change of the source may be a new token, which is tried at once.
        var hasFailed = last is not null && !await last.Work && last.StartedAt > source.UpdatedAt;
        var now = Time.GetUtcNow();
        if (hasFailed && now < last!.StartedAt + RetryBackoff.GetDelay(last.Retries))
            return;
        _attempts[source.Stack] = new(PostAsync(source, status, ct), now, hasFailed ? last!.Retries + 1 : 0);
    }

    /// <returns>False if the status must be posted again.</returns>
    private async Task<bool> PostAsync(GitSource source, CommitStatus status, CancellationToken ct)
    {
        // A request whose answer is lost may still make the commit pending.
        if (status.Outcome == CommitOutcome.Pending)
            await UpdateAsync(source, (_, reporting) => AddPending(reporting, status.Commit), ct);

        var isCurrent = status.Preview is null && status.Commit == source.Commit!.Id;
        var link = CommitStatusRules.FindLink(Store.Current, source, status, server.PageAddress());
        try
        {
            var client = new CommitStatusClient(reader.OpenCredentials(source).StatusToken!, Time);
            if (!CommitStatusRules.IsObsolete(Store.Current, status))
                await client.PostAsync(source.Reporting!, source.Stack, status, link, ct);
        }
        catch (GitException ex) when (ex.IsPermanent && !isCurrent)
        {
            // A force push has removed that commit.
        }
        catch (GitException ex)
        {
            await UpdateAsync(source, (tx, reporting) => RecordProblem(tx, source.Stack, reporting, ex.Message), ct);
            return false;
        }

        await UpdateAsync(
            source,
            (_, reporting) =>
                status.Preview is null
                    ? RecordPosted(reporting, status, isCurrent)
                    : RecordPostedForPreview(reporting, status),
            ct
        );
        return true;
    }

    private static CommitStatusReporting AddPending(CommitStatusReporting reporting, string commit) =>
        reporting.PendingCommits?.Contains(commit) is true
            ? reporting
            : reporting with
            {
                PendingCommits = [.. (reporting.PendingCommits ?? []).TakeLast(MaxPendingCommits - 1), commit],
            };

    private static CommitStatusReporting RecordPosted(
        CommitStatusReporting reporting,
        CommitStatus status,
        bool isCurrent
    ) =>
        reporting with
        {
            Posted = isCurrent ? status : reporting.Posted,
            PendingCommits =
                status.Outcome == CommitOutcome.Pending
                    ? reporting.PendingCommits
                    : [.. (reporting.PendingCommits ?? []).Except([status.Commit])],
            Problem = null,
        };

    private static CommitStatusReporting RecordPostedForPreview(CommitStatusReporting reporting, CommitStatus status) =>
        reporting with
        {
            PreviewStatuses = [.. (reporting.PreviewStatuses ?? []).Except([status])],
            Problem = null,
        };

    private CommitStatusReporting RecordProblem(
        Transaction tx,
        string stack,
        CommitStatusReporting reporting,
        string reason
    )
    {
        var problem = $"The status of a commit was not posted, and Gantry keeps trying. {reason}";
        if (reporting.Problem is null)
            tx.AddEvent(new ClusterEvent(Time.GetUtcNow(), SourceEventType.StatusFailed, problem) { Stack = stack });
        return reporting with { Problem = problem };
    }

    private async Task UpdateAsync(
        GitSource source,
        Func<Transaction, CommitStatusReporting, CommitStatusReporting> change,
        CancellationToken ct
    ) =>
        await Store.UpdateAsync(
            tx =>
            {
                var current = tx.State.FindByName<GitSource>(source.Stack);
                if (
                    current?.Reporting is not { } reporting
                    || reporting.RepositoryUrl != source.Reporting!.RepositoryUrl
                )
                    return;
                var changed = change(tx, reporting);
                if (changed != reporting)
                    tx.Put(current with { Reporting = changed });
            },
            ct
        );

    /// <param name="Retries">How many attempts have failed directly before it.</param>
    private sealed record Attempt(Task<bool> Work, DateTimeOffset StartedAt, int Retries);
}
