using Gantry.Manager.Changes;
using Gantry.Manager.Features.Images;
using Gantry.Manager.State;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Deployments;
using Gantry.Model.Events;
using Gantry.Model.Sources;

namespace Gantry.Manager.Features.Sources;

/// <summary>Makes one poll of a repository, and deploys a new commit to the stacks that follow it.</summary>
internal sealed class SourcePoller(
    StateStore store,
    CommitDeployer deployer,
    ImageDigestLookup images,
    TimeProvider time
)
{
    private const int MaxProblemLength = 4_000;
    private const int MaxWarnings = 10;

    /// <summary>A deployment that takes longer may wait for ever, and the next commit may be its fix.</summary>
    private static readonly TimeSpan MaxDeploymentWait = TimeSpan.FromMinutes(10);

    /// <summary>Whether a new commit must wait: the stack is stopped, or its last deployment has not ended.</summary>
    public static bool MustWait(Snapshot state, string stack, DateTimeOffset now) =>
        state.FindStack(stack) is not { IsStopped: false }
        || state
            .GetDeployments(stack)
            .Any(deployment =>
                deployment is { State: DeploymentState.Running, NeedsUser: false }
                && now - deployment.CreatedAt < MaxDeploymentWait
            );

    /// <param name="sources">They have the same repository, ref, credentials and rights.</param>
    /// <returns>The stacks for which a new commit waits.</returns>
    public async Task<List<string>> PollAsync(List<GitSource> sources, CancellationToken ct)
    {
        List<string> waiting = [];
        (string Ref, string Commit)? newest = null;
        var remaining = new Queue<GitSource>(sources);
        try
        {
            using var git = deployer.Connect(sources[0]);
            newest = await git.ResolveAsync(sources[0].PinnedRef ?? sources[0].Settings.Ref, ct);
            (GitCommit Commit, string Root)? checkout = null;
            for (; remaining.TryPeek(out var source); remaining.Dequeue())
            {
                var call = new RequestContext(SourceAccess.ResolveCaller(store.Current, source))
                {
                    IsUnattended = true,
                };
                var isDue = await IsDueAsync(source, newest.Value.Commit, ct);
                if (isDue && !MustWait(store.Current, source.Stack, time.GetUtcNow()))
                {
                    checkout ??= await deployer.CheckOutAsync(git, source, newest.Value.Ref, ct);
                    await DeployAsync(source, checkout.Value, call, ct);
                    continue;
                }

                if (isDue)
                    waiting.Add(source.Stack);
                if (source.FetchFailure is not null)
                    await UpdateAsync(source, (_, current) => current with { FetchFailure = null }, ct);
            }
        }
        catch (Exception ex) when (ex is not StoreUnavailableException && !ct.IsCancellationRequested)
        {
            // Loop boundary: whatever ends a poll must show at its sources.
            foreach (var source in remaining)
                await RecordAsync(source, ex, newest?.Commit, ct);
        }

        return waiting;
    }

    // A commit that waits is downloaded again only when its images are there, or its time is over.
    private async Task<bool> IsDueAsync(GitSource source, string commit, CancellationToken ct) =>
        source.Commit?.Id != commit
        || source.HasNewSettings
        || source.FindDeadline() <= time.GetUtcNow()
        || (source.Wait is { } wait && (await images.FindAsync(wait.Images, source.Stack, [], ct)).Problems.Count == 0);

    private Task RecordAsync(GitSource source, Exception failure, string? commit, CancellationToken ct)
    {
        // A refused commit is not tried again, so only a failure that would recur refuses it.
        var wouldRecur = failure is GitException { IsPermanent: true };
        if (!wouldRecur || commit is null)
            return RecordFailureAsync(source, failure.Message, ct);

        // The checkout was for another stack. This one has deployed or refused the commit already.
        if (commit == source.Commit?.Id && source is { HasNewSettings: false, Wait: null })
            return Task.CompletedTask;
        return RecordRefusalAsync(source, new GitCommit(commit, ""), failure.Message, ct);
    }

    private async Task DeployAsync(
        GitSource source,
        (GitCommit Commit, string Root) checkout,
        RequestContext call,
        CancellationToken ct
    )
    {
        try
        {
            var report = await deployer.DeployAsync(
                source,
                checkout,
                StackEtagPrecondition.None,
                call,
                context =>
                    MustWait(context.Tx.State, source.Stack, context.Now)
                        ? null
                        : FindUnchanged(context.Tx.State, source),
                ct
            );

            // A user was faster. The next poll decides anew.
            if (report.Outcome is StackChangeOutcome.Conflict)
                return;
            if (report.Outcome.Dangers is [_, ..] dangers)
            {
                await RecordRefusalAsync(source, checkout.Commit, DescribeDangers(source.Stack, dangers), ct);
                return;
            }

            ChangeResponseMapper.ThrowIfRefused(report);
            var warnings = Summarize(report.GroupWarnings());
            if (warnings.Count > 0)
                await UpdateAsync(source, (_, current) => current with { Warnings = warnings }, ct);
        }
        catch (ImageMissingException ex)
        {
            await RecordWaitAsync(source, checkout.Commit, ex, ct);
        }
        catch (GitException ex)
        {
            await RecordRefusalAsync(source, checkout.Commit, ex.Message, ct);
        }
        catch (ApiProblemException ex) when (ex.Problem.Status < 500)
        {
            await RecordRefusalAsync(
                source,
                checkout.Commit,
                string.Join('\n', [ex.Message, .. ex.Problem.Problems ?? []]),
                ct
            );
        }
    }

    // Abandoned data is a danger only while no person attends, so the command alone confirms it.
    private static string DescribeDangers(string stack, IReadOnlyList<Danger> dangers)
    {
        var options = dangers
            .Where(danger => danger.Kind != Danger.AbandonedData)
            .Select(danger => $" --accept {danger.Name}");
        return $"Confirm this change with 'gantry source sync {stack}{string.Concat(options)}': {string.Join('\n', dangers.Select(danger => danger.Message))}";
    }

    private Task RecordWaitAsync(
        GitSource source,
        GitCommit commit,
        ImageMissingException missing,
        CancellationToken ct
    )
    {
        var (now, names) = (time.GetUtcNow(), string.Join(", ", missing.Images));
        var earlier = source.Commit?.Id == commit.Id ? source.Wait : null;
        if (earlier is not null && source.FindDeadline() <= now)
            return RecordRefusalAsync(source, commit, $"The wait for {names} has timed out. {missing.Message}", ct);
        return UpdateAsync(
            source,
            (tx, current) =>
            {
                if (earlier is null)
                    AddEvent(
                        tx,
                        source,
                        SourceEventType.Waiting,
                        Truncate($"Commit {commit} of stack {source.Stack} waits for {names}.")
                    );
                return current with
                {
                    Commit = commit,
                    HasNewSettings = false,
                    Wait = new(missing.Images, missing.Message, earlier?.Since ?? now),
                    Refusal = null,
                    FetchFailure = null,
                };
            },
            ct
        );
    }

    private Task RecordRefusalAsync(GitSource source, GitCommit commit, string reason, CancellationToken ct) =>
        UpdateAsync(
            source,
            (tx, current) =>
            {
                AddEvent(
                    tx,
                    source,
                    SourceEventType.Refused,
                    $"Commit {commit} was not deployed to stack {source.Stack}. See why with: gantry source inspect {source.Stack}"
                );
                return current with
                {
                    Commit = commit,
                    HasNewSettings = false,
                    Wait = null,
                    Refusal = new(Truncate(reason), time.GetUtcNow()),
                    FetchFailure = null,
                };
            },
            ct
        );

    private Task RecordFailureAsync(GitSource source, string reason, CancellationToken ct) =>
        source.FetchFailure?.Message == Truncate(reason)
            ? Task.CompletedTask
            : UpdateAsync(
                source,
                (tx, current) =>
                {
                    if (current.FetchFailure is null)
                        AddEvent(
                            tx,
                            source,
                            SourceEventType.Failed,
                            $"Stack {source.Stack} cannot follow its repository. {Truncate(reason)}"
                        );
                    return current with
                    {
                        FetchFailure = new(Truncate(reason), current.FetchFailure?.Since ?? time.GetUtcNow()),
                    };
                },
                ct
            );

    private async Task UpdateAsync(
        GitSource source,
        Func<Transaction, GitSource, GitSource> change,
        CancellationToken ct
    ) =>
        await store.UpdateAsync(
            tx =>
            {
                if (FindUnchanged(tx.State, source) is { } current)
                    tx.Put(change(tx, current));
            },
            ct
        );

    private void AddEvent(Transaction tx, GitSource source, string type, string message) =>
        tx.AddEvent(new ClusterEvent(time.GetUtcNow(), type, message) { Stack = source.Stack });

    private static GitSource? FindUnchanged(Snapshot state, GitSource source) =>
        state.FindByName<GitSource>(source.Stack) is { } current && current.UpdatedAt == source.UpdatedAt
            ? current
            : null;

    /// <summary>Returns the warnings that a source stores.</summary>
    public static List<string> Summarize(IEnumerable<WarningGroup> groups) =>
        [.. groups.Select(group => group.Summarize()).Take(MaxWarnings).Select(Truncate)];

    private static string Truncate(string text) => string.Concat(text.EnumerateRunes().Take(MaxProblemLength));
}
