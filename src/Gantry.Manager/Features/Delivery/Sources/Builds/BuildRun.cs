using Gantry.Manager.Changes;
using Gantry.Manager.Features.Apps.Jobs;
using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Manager.NodeCalls;
using Gantry.Manager.Transport;
using Gantry.Model.NodeOperations;
using Gantry.Model.Services;
using Gantry.Model.Sources;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Usage;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Features.Delivery.Sources.Builds;

/// <summary>One attempt to build a commit and to deploy it. <see cref="SourceCleanupLoop"/> stops a job that it leaves running.</summary>
internal sealed class BuildRun(
    NodeOperationAttempt attempt,
    CommitReader reader,
    CommitImageBuilder images,
    SourcePoller poller,
    NodeClient nodeClient,
    NodeResourceUsageCache usages
)
{
    private readonly int _operation = attempt.Operation.Id;
    private BuilderSession? _builder;

    public async Task RunAsync(CancellationToken ct)
    {
        try
        {
            while (FindSource(attempt.State) is { } source && !await TryBuildAndDeployAsync(source, ct))
                await attempt.LogAsync("The build was stopped for a newer commit, or for another stack.", ct);
        }
        catch (GitException ex) when (!ex.IsPermanent)
        {
            throw new NodeOperationException(ex.Message, ex) { IsTransient = true };
        }
        catch (Exception ex) when (ex is BuildFailedException or GitException or ChangeRefusedException)
        {
            var reason = ex is ChangeRefusedException refused
                ? ChangeResponseMapper.Describe(refused.Refusal)
                : ex.Message;
            await FinishAsync(hasSucceeded: false, ct);
            await UpdateAsync(
                (change, source) => SourcePoller.Refuse(change.Tx, source, source.Commit!, reason, change.Now),
                ct
            );
            throw new NodeOperationException(reason.Split('\n')[0], ex);
        }
    }

    /// <returns>Null if the source no longer needs this build.</returns>
    private GitSource? FindSource(Snapshot state) =>
        state
            .GetAll<GitSource>()
            .FirstOrDefault(source =>
                source.Build is { Stage: CommitBuildStage.Building } build && build.Operation == _operation
            );

    /// <returns>False if the build was interrupted.</returns>
    private async Task<bool> TryBuildAndDeployAsync(GitSource source, CancellationToken ct)
    {
        _builder = null;
        if (attempt.State.FindStack(source.Stack) is not { IsStopped: false })
        {
            await UpdateAsync(Defer, ct);
            return true;
        }

        if (await StartJobAsync(ct) is not { } job)
            return false;

        var queued = reader.Queued.Take(source.Stack, source.Build!.Commit);
        using var git = queued?.Client ?? reader.Connect(source);
        if (
            await RunUntilInterruptedAsync(token => BuildAsync(git, queued, source, job, token), ct) is not { } checkout
        )
            return false;

        await DeployAsync(checkout, ct);
        await FinishAsync(hasSucceeded: true, ct);
        return true;
    }

    /// <returns>Null if the build was superseded, or had to make way for another.</returns>
    private async Task<CommitCheckout?> RunUntilInterruptedAsync(
        Func<CancellationToken, Task<CommitCheckout>> build,
        CancellationToken ct
    )
    {
        using var cts = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var interruption = attempt.WaitUntilAsync(
            state => FindSource(state) is not { } source || BuildQueue.MustYield(state, source),
            cts.Token
        );
        var building = build(cts.Token);
        var isInterrupted = await Task.WhenAny(building, interruption) == interruption;
        await cts.CancelAsync();
        await Task.WhenAll(building, interruption).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        ct.ThrowIfCancellationRequested();
        return isInterrupted ? null : await building;
    }

    /// <returns>Null if the source no longer needs this build.</returns>
    private async Task<Service?> StartJobAsync(CancellationToken ct)
    {
        // That stops the job of an earlier attempt.
        await UpdateAsync((change, source) => change.Tx.Put(source.SetBuildJob(null)), ct);
        if (!IsDue(attempt.State))
            await attempt.LogAsync("It waits for a builder that is ready and free.", ct);

        Service? job = null;
        while (job is null && FindSource(attempt.State) is not null)
        {
            await attempt.WaitUntilAsync(IsDue, ct);
            await UpdateAsync((change, source) => job = TryStartJob(change, source), ct);
        }

        return job;

        bool IsDue(Snapshot state) =>
            FindSource(state) is not { } source || BuildQueue.FindTurn(state, source) is not null;
    }

    private Service? TryStartJob(ChangeContext change, GitSource source)
    {
        var tx = change.Tx;
        if (BuildQueue.FindTurn(tx.State, source) is not { } node)
            return null;

        var owner = new Service(
            default,
            source.Stack,
            new(ClusterBuild.JobOwner, new("")),
            ServiceOverrides.None,
            0,
            default,
            default
        );
        var run = OneOffCommandOperation.Start(
            change,
            owner,
            id =>
                BuilderSpec.Create(
                    tx.State,
                    $"gantry-build-{id.Value.Shown}",
                    source.Stack,
                    node,
                    usages.GetUsage(node)
                ),
            request: null
        );
        tx.Put(source.SetBuildJob(run.Service));
        return tx.State.Find(run.ServiceId);
    }

    // Without a queued checkout, the commit is downloaded while the container starts.
    private async Task<CommitCheckout> BuildAsync(
        GitClient git,
        CommitCheckout? queued,
        GitSource source,
        Service job,
        CancellationToken ct
    )
    {
        var build = source.Build!;
        var checkout = queued ?? await reader.CheckOutAsync(git, source, build.Commit, ct);
        var files = await reader.ReadAsync(source, checkout with { IsRebuild = build.IsRebuild }, ct);

        // Stored variables may have changed the arguments since the build was queued.
        var tags = files.Images.ListTags(build.Architecture);
        await UpdateAsync((change, current) => change.Tx.Put(current.SetBuildTags(tags)), ct);

        _builder = new BuilderSession(nodeClient, await WaitForBuilderAsync(job, ct), job.Container.Limits.MemoryBytes);
        await attempt.LogAsync($"See its log with: gantry logs {job.FullName}", ct);
        await images.BuildAsync(_builder, files, build, SourceAccess.ResolveCaller(attempt.State, source), ct);
        return files.ToCheckout();
    }

    private async Task<ServiceTask> WaitForBuilderAsync(Service job, CancellationToken ct)
    {
        await attempt.LogAsync($"It waits for its builder to start. To see why: gantry explain {job.FullName}", ct);
        await attempt.WaitUntilAsync(
            state =>
                !state.GetRuns(job.Id).Any(run => !run.HasFinished)
                || state.GetTasks(job.Id).Any(task => task.State >= TaskState.Running),
            ct
        );

        var task = attempt.State.GetTasks(job.Id).FirstOrDefault();
        if (task is { State: TaskState.Running })
            return task;
        if (task is null or { IsLost: true } or { IsStopRequested: true })
            throw new NodeOperationException("The builder was stopped before it ran.") { IsTransient = true };
        throw new BuildFailedException(
            $"The builder, with the image {job.Container.Image}, did not start: {task.Observed.Reason}\n{task.Observed.LastOutput}".TrimEnd()
        );
    }

    // If a user has changed the source meanwhile, or the stack is not ready, the next poll decides.
    private async Task DeployAsync(CommitCheckout checkout, CancellationToken ct)
    {
        if (FindSource(attempt.State) is { Build: { } build } source && source.UpdatedAt == build.SourceUpdatedAt)
        {
            var call = new RequestContext(attempt.Caller)
            {
                Caller = SourceAccess.ResolveCaller(attempt.State, source),
                IsUnattended = build.Answers is null,
                AcceptedDangers = build.Answers?.Dangers ?? [],
                FileAnswers = build.Answers?.Files ?? [],
            };
            await poller.DeployAsync(source, checkout, call, ct);
        }

        await UpdateAsync(Defer, ct);
    }

    private static void Defer(ChangeContext change, GitSource source) => change.Tx.Put(source.DeferBuild());

    private async Task FinishAsync(bool hasSucceeded, CancellationToken ct)
    {
        if (_builder is null)
            return;

        try
        {
            await _builder.FinishAsync(hasSucceeded, ct);
            await attempt.WaitUntilAsync(state => state.GetRuns(_builder.Job).All(run => run.HasFinished), ct);
        }
        catch (Exception ex) when (ex is NodeOperationException or WorkerConnectionException or IOException)
        {
            await attempt.LogAsync($"The cache was not trimmed. {ex.Message}", ct);
        }
    }

    /// <summary>Does nothing if the source no longer needs this build.</summary>
    private Task UpdateAsync(Action<ChangeContext, GitSource> update, CancellationToken ct) =>
        attempt.UpdateAsync(
            change =>
            {
                if (FindSource(change.Tx.State) is { } source)
                    update(change, source);
            },
            ct
        );
}
