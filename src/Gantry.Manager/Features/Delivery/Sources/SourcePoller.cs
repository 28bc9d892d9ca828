using Gantry.Manager.Changes;
using Gantry.Manager.Features.Apps.Stacks;
using Gantry.Manager.Features.Delivery.Images;
using Gantry.Manager.Features.Delivery.Sources.Previews;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Deployments;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Sources;
using Gantry.Store;

namespace Gantry.Manager.Features.Delivery.Sources;

/// <summary>Makes one poll of a repository, and deploys a new commit to the stacks that follow it.</summary>
internal sealed class SourcePoller(
    StateStore store,
    CommitReader reader,
    CommitDeployer deployer,
    ImageDigestLookup images,
    IdGenerator ids,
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
            using var git = reader.Connect(sources[0]);
            newest = await git.ResolveAsync(sources[0].PinnedRef ?? sources[0].Settings.Ref, ct);
            CommitCheckout? checkout = null;
            for (; remaining.TryPeek(out var source); remaining.Dequeue())
            {
                var call = new RequestContext(SourceAccess.ResolveCaller(store.Current, source))
                {
                    IsUnattended = true,
                };
                await PinDefaultBranchAsync(source, newest.Value.Ref, ct);
                if (source.Settings.Previews is not null)
                    await UpdatePreviewsAsync(git, source, ct);

                var isDue = await IsDueAsync(source, newest.Value.Commit, ct);
                if (isDue && !MustWait(store.Current, source.Stack, time.GetUtcNow()))
                {
                    checkout ??= await reader.CheckOutAsync(git, source, newest.Value.Ref, ct);
                    if (await DeployAsync(source, checkout, call, ct))
                        continue;
                }

                if (isDue)
                    waiting.Add(source.Stack);
                if (source.FetchFailure is not null)
                    await UpdateAsync(source, (_, current) => current.EndFetchFailure(), ct);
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

    /// <summary>Deploys a commit, or records why it was not deployed.</summary>
    /// <returns>False if the stack or its source has changed meanwhile, so that the next poll must decide.</returns>
    public async Task<bool> DeployAsync(
        GitSource source,
        CommitCheckout checkout,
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
                    call.IsUnattended && MustWait(context.Tx.State, source.Stack, context.Now)
                        ? null
                        : FindUnchanged(context.Tx.State, source),
                ct
            );
            if (report.Outcome is StackChangeOutcome.Conflict)
                return false;
            await RecordOutcomeAsync(source, checkout.Commit, report, ct);
        }
        catch (ImageMissingException ex)
        {
            await RecordWaitAsync(source, checkout.Commit, ex, ct);
        }
        catch (GitException ex)
        {
            await RecordRefusalAsync(source, checkout.Commit, ex.Message, ct);
        }
        catch (ChangeRefusedException ex)
        {
            await RecordRefusalAsync(source, checkout.Commit, ChangeResponseMapper.Describe(ex.Refusal), ct);
        }

        return true;
    }

    /// <summary>Stores the source with a commit that polls do not try again.</summary>
    /// <param name="reason">Only its first line is shown to viewers, and in notifications.</param>
    public static GitSource Refuse(
        Transaction tx,
        GitSource source,
        GitCommit commit,
        string reason,
        DateTimeOffset now
    )
    {
        source = source.Refuse(commit, Truncate(reason), now);
        var subject = source.Refusal is null
            ? $"The change of {string.Join(", ", source.VariableAttempt!.Names)}"
            : $"Commit {commit}";
        var message =
            $"{subject} was not deployed to stack {source.Stack}. See why with: gantry source inspect {source.Stack}";
        tx.AddEvent(new ClusterEvent(now, SourceEventType.Refused, message) { Stack = source.Stack });
        tx.Put(source);
        return source;
    }

    private async Task RecordOutcomeAsync(
        GitSource source,
        GitCommit commit,
        StackChangeReport report,
        CancellationToken ct
    )
    {
        if (report.Outcome.Dangers is [_, ..] dangers)
        {
            await RecordRefusalAsync(source, commit, DescribeDangers(source.Stack, dangers), ct);
            return;
        }

        if (report.Outcome.IsRefusal)
        {
            await RecordRefusalAsync(source, commit, ChangeResponseMapper.Describe(report.Outcome), ct);
            return;
        }

        var warnings = Summarize(report.GroupWarnings());
        if (warnings.Count > 0 && report.BuildingCommit is null)
            await UpdateAsync(source with { Commit = commit }, (_, current) => current.SetWarnings(warnings), ct);
    }

    // A commit that waits is downloaded again only when one of its images has arrived, or its time is over. It then waits
    // for the others alone: Docker Hub counts each look-up of an image that exists as a pull.
    private async Task<bool> IsDueAsync(GitSource source, string commit, CancellationToken ct) =>
        source.Commit?.Id != commit
        || source is { HasNewSettings: true } or { Build.Stage: CommitBuildStage.Deferred }
        || source.FindDeadline() <= time.GetUtcNow()
        || (source.Wait is { } wait && (await images.FindAsync(wait.Images, source.Stack, [], ct)).Digests.Count > 0);

    private Task RecordAsync(GitSource source, Exception failure, string? commit, CancellationToken ct)
    {
        // A refused commit is not tried again, so only a failure that would recur refuses it.
        var wouldRecur = failure is GitException { IsPermanent: true };
        if (!wouldRecur || commit is null)
            return RecordFailureAsync(source, failure.Message, ct);

        // The checkout was for another stack. This one has deployed or refused the commit already.
        if (
            commit == source.Commit?.Id
            && source is { HasNewSettings: false, Wait: null, Build: not { Stage: CommitBuildStage.Deferred } }
        )
            return Task.CompletedTask;
        return RecordRefusalAsync(source, new GitCommit(commit, ""), failure.Message, ct);
    }

    // For a source that an earlier version has stored.
    private Task PinDefaultBranchAsync(GitSource source, string reference, CancellationToken ct) =>
        source is { PinnedRef: null, Settings.Ref: null } && reference != GitClient.Head
            ? UpdateAsync(source, (_, current) => current with { PinnedRef = reference }, ct)
            : Task.CompletedTask;

    private async Task UpdatePreviewsAsync(GitClient git, GitSource source, CancellationToken ct)
    {
        try
        {
            var branches = await PreviewBranches.ListAsync(git, source, ct);
            await UpdateAsync(
                source,
                (tx, current) =>
                    PreviewReconciler.Apply(
                        new ChangeContext(tx, Actor.Manager, time.GetUtcNow(), ids),
                        current,
                        branches
                    ),
                ct
            );
        }
        catch (GitException ex)
        {
            // The stack's own commit does not depend on its previews.
            await UpdateAsync(source, (_, current) => current with { PreviewProblem = Truncate(ex.Message) }, ct);
        }
    }

    // Abandoned data is a danger only while no person attends, so the command alone confirms it.
    private static string DescribeDangers(string stack, IReadOnlyList<Danger> dangers)
    {
        var names = dangers.Where(danger => danger.Kind != Danger.AbandonedData).Select(danger => danger.Name);
        var next = NextSteps.ConfirmCommit(stack, names);
        return $"{next.Text} '{next.Command}': {string.Join('\n', dangers.Select(danger => danger.Message))}";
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
                return current.AwaitImages(commit, new(missing.Images, missing.Message, earlier?.Since ?? now));
            },
            ct
        );
    }

    private Task RecordRefusalAsync(GitSource source, GitCommit commit, string reason, CancellationToken ct) =>
        UpdateAsync(source, (tx, current) => Refuse(tx, current, commit, reason, time.GetUtcNow()), ct);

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
                    return current.FailFetch(Truncate(reason), time.GetUtcNow());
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

    // Users, polls and builds change a source. Neither may undo what another has done since it has read the source.
    private static GitSource? FindUnchanged(Snapshot state, GitSource source) =>
        state.FindByName<GitSource>(source.Stack) is { } current
        && (current.UpdatedAt, current.Commit?.Id, current.Build?.Operation)
            == (source.UpdatedAt, source.Commit?.Id, source.Build?.Operation)
            ? current
            : null;

    /// <summary>Returns the warnings that a source stores.</summary>
    public static List<string> Summarize(IEnumerable<WarningGroup> groups) =>
        [.. groups.Select(group => group.Summarize()).Take(MaxWarnings).Select(Truncate)];

    private static string Truncate(string text) => string.Concat(text.EnumerateRunes().Take(MaxProblemLength));
}
