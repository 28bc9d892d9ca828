using Gantry.Compose.Projects;
using Gantry.Manager.Changes;
using Gantry.Manager.Features.Apps.Stacks;
using Gantry.Manager.Features.Data.ProjectFiles;
using Gantry.Manager.Features.Delivery.Images;
using Gantry.Manager.Features.Delivery.Sources.Builds;
using Gantry.Manager.Features.Delivery.Sources.Previews;
using Gantry.Model.Api;
using Gantry.Model.Sources;
using Gantry.Model.Stacks;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Manager.Features.Delivery.Sources;

/// <summary>Turns a commit into the request that <c>gantry deploy</c> would send from its checkout, and deploys that.</summary>
internal sealed class CommitDeployer(
    StateStore store,
    CommitReader reader,
    DeployStackOperation deploy,
    DeployCommitter committer,
    ProjectFileStore projectFiles,
    ControlOperationExecutor executor,
    ImageDigestLookup images,
    RegistryAddresses addresses,
    BuildSecretReader buildSecrets
)
{
    private static readonly string[] PreviewDangers =
    [
        Danger.SecondWriter,
        Danger.EmptyStart,
        Danger.AbandonedData,
        Danger.LostVariables,
        Danger.NoBackup,
        Danger.SqliteFile,
    ];

    /// <summary>
    /// Deploys a checkout, and stores the source with its commit in the same transaction. If no person attends, a commit
    /// with unchanged input is only stored. If images must be built first, it queues their build instead.
    /// </summary>
    /// <param name="prepare">
    /// Runs first in that transaction, and returns the source to store. Null refuses the deploy as a conflict.
    /// </param>
    /// <exception cref="ChangeRefusedException">The files of the commit are refused.</exception>
    /// <exception cref="ImageMissingException">No person attends, and the commit must wait.</exception>
    public async Task<StackChangeReport> DeployAsync(
        GitSource source,
        CommitCheckout checkout,
        StackEtagPrecondition condition,
        RequestContext call,
        Func<ChangeContext, GitSource?> prepare,
        CancellationToken ct
    )
    {
        call = WithAcceptedDangers(call, source);
        var files = await reader.ReadAsync(source, checkout, ct);
        ThrowIfEnvFileIsNotAccepted(source, files);
        if (checkout.IsRebuild && files is { Stack: not null, Images.ByService.Count: 0 })
            return executor.Refuse(
                new StackChangeOutcome.Rejected(
                    $"The cluster builds no image of stack {source.Stack}, so --rebuild has no effect."
                )
                {
                    NextStep = NextSteps.SyncSource(source.Stack),
                },
                call
            );
        if (!files.Images.Missing.Any())
            return await ReleaseAsync(source, files, condition, call, prepare, ct);

        // No build is spent on a commit that would be refused afterwards.
        var plan = await ReleaseAsync(source, files, condition, call with { IsDryRun = true }, prepare, ct);
        if (plan.Outcome.IsRefusal)
            return plan;
        if (!call.IsDryRun && plan.Outcome.Dangers is [_, ..] dangers)
            return executor.Refuse(new StackChangeOutcome.Dangerous { Dangers = dangers }, call);
        await buildSecrets.ReadAsync(files.Stack!, files.ListBuilds(), files.ResolveVariables(), call.Caller, ct);

        // Before the transaction, because the build may start as soon as that is committed.
        if (!call.IsDryRun)
            reader.Queued.Add(source.Stack, files.ToCheckout());
        var queued = await executor.RunAsync(Queue, call, ct);
        if (queued.Outcome.IsRefusal)
            return queued;
        var build = $"The cluster builds {files.Images.FormatMissing()} first.";
        return call.IsDryRun
            ? plan.Announce(ChangeReview.Harmless(build)) with
            {
                Warnings = [build, .. plan.Warnings],
            }
            : queued with
            {
                Plan = plan.Plan,
                Warnings = [.. plan.Warnings.Union(plan.Outcome.Warnings)],
            };

        StackChangeOutcome Queue(ChangeContext context)
        {
            if (condition.Check(source.Stack, context.Tx.State.FindStack(source.Stack)) is { } stale)
                return new StackChangeOutcome.PreconditionFailed(stale);
            return prepare(context) is { } stored
                ? BuildStarter.Start(context, stored, files, call)
                : CreateConflict(source.Stack);
        }
    }

    public static StackChangeOutcome.Conflict CreateConflict(string stack) =>
        new($"Stack {stack} or its source has changed meanwhile. Try again.");

    private RequestContext WithAcceptedDangers(RequestContext call, GitSource source) =>
        call with
        {
            // Nobody is asked before the data of a preview is lost.
            AcceptedKinds = store.Current.IsPreview(source.Stack) ? PreviewDangers : call.AcceptedKinds,
            AcceptedDangers = [.. call.AcceptedDangers, .. source.FindOpenAttempt()?.AcceptedDangers ?? []],
        };

    private void ThrowIfEnvFileIsNotAccepted(GitSource source, CommitFiles files)
    {
        var state = store.Current;
        if (
            state.FindStack(source.Stack)?.Preview is not { } preview
            || state.FindByName<GitSource>(preview.Parent) is not { } parent
        )
            return;
        if (PreviewEnvFiles.FindProblems(parent, files).ToList() is [_, ..] problems)
            throw new ChangeRefusedException(string.Join(' ', problems));
    }

    private async Task<StackChangeReport> ReleaseAsync(
        GitSource source,
        CommitFiles files,
        StackEtagPrecondition condition,
        RequestContext call,
        Func<ChangeContext, GitSource?> prepare,
        CancellationToken ct
    )
    {
        var (request, notes) = await CreateRequestAsync(source, files, call.IsDryRun, ct);
        var (commit, input) = (files.Checkout.Commit, CreateInput(source, files, request, call, ct));
        var hidden = reader.ListHiddenVariables(source, files);
        var mayBeSame =
            call.IsUnattended && files.Stack is not null && hidden is [] && source.FindOpenAttempt() is null;
        if (mayBeSame && await input.IsSameAsAsync(source.Input, ct))
            return await executor.RunAsync(StoreOnly, call, ct);

        request = request with
        {
            Message = commit.Subject,
            BuildInputs = files.Images.ByService.ToDictionary(pair => pair.Key, pair => pair.Value.Hash),
        };
        var cause = WithAttempt(input.ToCause(), source, commit);
        var resolved = await deploy.ResolveAsync(source.Stack, new DeployInput(request, cause), condition, call, ct);
        if (resolved.IsRefused)
            return executor.Refuse(resolved.Refusal, call) with { Warnings = notes };

        var report = await deploy.CommitAsync(resolved.Value, Release, ct);
        return report with { Warnings = [.. notes, .. report.Warnings] };

        StackChangeOutcome Release(ChangeContext context)
        {
            if (PrepareSource(context, resolved.Value.Prepared.Images) is not { } stored)
                return CreateConflict(source.Stack);
            var outcome = committer.Commit(context, resolved.Value);
            if (!outcome.IsRefusal)
                Record(context.Tx, stored, cause, outcome);
            return outcome;
        }

        StackChangeOutcome StoreOnly(ChangeContext context)
        {
            if (PrepareSource(context, input.ToCause().Images!) is not { } stored)
                return CreateConflict(source.Stack);
            context.Tx.Put(stored);
            return new StackChangeOutcome.Unchanged(source.Stack);
        }

        GitSource? PrepareSource(ChangeContext context, ImageLookupResults found) =>
            !files.Images.HasLostImage(context.Tx.State) && prepare(context) is { } stored
                ? stored.Accept(commit, input.ToRecord(context, stored.Input, commit, found.Digests), hidden)
                : null;
    }

    private CommitInput CreateInput(
        GitSource source,
        CommitFiles files,
        DeployRequest request,
        RequestContext call,
        CancellationToken ct
    )
    {
        var stack = files.Stack ?? new StackSpec(source.Stack, [], [], []);
        return new CommitInput(
            store,
            images,
            addresses.Normalize(
                stack with
                {
                    Services = [.. stack.Services.ExceptBy(files.Images.ByService.Keys, spec => spec.Name)],
                }
            ),
            new CommitInputHasher(files.Checkout.Root, files.Gathered.Bundle, stack).Compute(request, ct) with
            {
                BuiltTags = files.Images.ListTags() is [_, ..] tags ? tags : null,
            },
            waits: call.IsUnattended && source.Settings.ImageTimeout != TimeSpan.Zero
        );
    }

    private static DeployCause.Commit WithAttempt(DeployCause.Commit cause, GitSource source, GitCommit commit) =>
        source.FindOpenAttempt() is { } attempt
            ? cause with
            {
                Variables = attempt.Names,
                RunsIn = attempt.RunningCommit == commit.Id ? source.Revision : null,
            }
            : cause;

    private static void Record(Transaction tx, GitSource source, DeployCause.Commit cause, StackChangeOutcome outcome)
    {
        var commit = source.Commit!;
        tx.SetApplied(source.Stack, cause.Variables, isApplied: true);
        if (outcome is StackChangeOutcome.DeploymentStarted started)
            tx.Put(
                tx.State.Find(started.DeploymentId)! with
                {
                    Commit = commit.Id,
                    Message = commit.Subject,
                    BuildJob = source.FindBuildJob(),
                }
            );
        var revision = tx.State.FindNewestRevision(source.Stack)?.GetFilesRevision();
        tx.Put(source.Release(revision).SetWarnings(SourcePoller.Summarize(outcome.WarningGroups)));
    }

    private async Task<(DeployRequest Request, List<string> Notes)> CreateRequestAsync(
        GitSource source,
        CommitFiles files,
        bool isDryRun,
        CancellationToken ct
    )
    {
        var (settings, gathered, root, folder) = (source.Settings, files.Gathered, files.Checkout.Root, files.Folder);
        var bundle = gathered.Bundle with
        {
            ComposeFiles =
            [
                .. gathered.Bundle.ComposeFiles.Select(file =>
                    file with
                    {
                        Path = Path.GetRelativePath(root, Path.GetFullPath(file.Path, root)),
                    }
                ),
            ],
            ProjectDirectory = CommitCheckout.ShownRoot + folder[root.Length..],
            BuiltImages = files.Images.GetImageIds(),
        };
        var request = new DeployRequest(bundle, !settings.KeepsServices, settings.IsStrict);
        List<string> notes =
        [
            .. gathered.Notes.Select(files.Checkout.HideRoot),
            .. LfsPointerFinder.FindInBuilds(files),
        ];
        if (files.Stack is not { } stack)
            return (request, notes);

        var scanner = new ProjectSourceScanner(
            folder,
            new ProjectBoundary(folder, home: null) { Root = root },
            GitClient.MaxBytes
        );
        var sources = scanner
            .Scan(stack, ct)
            .ConvertAll(found =>
                found with
                {
                    Tree = found.Tree?.MarkTracked(_ => true),
                    Git = GitIgnoreReader.Read(root, Path.GetFullPath(found.Path, folder), found.Tree),
                    HasNoOwners = true,
                    Problem = found.Problem is { } problem ? files.Checkout.HideRoot(problem) : null,
                }
            );
        if (EncryptedMountCheck.FindProblem(stack, sources, scanner, folder) is { } encrypted)
            throw new ChangeRefusedException(encrypted);
        if (sources.Count == 0)
            return (request, notes);

        if (!isDryRun)
            await projectFiles.AddMissingAsync(
                source.Stack,
                sources.SelectMany(found => found.Tree?.GetChunks() ?? []),
                scanner.ReadChunk,
                ct
            );
        notes.AddRange(LfsPointerFinder.FindInMounts(sources, scanner));
        return (request with { Sources = sources }, notes);
    }
}
