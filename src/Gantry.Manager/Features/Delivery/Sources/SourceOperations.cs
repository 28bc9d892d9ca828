using System.Text.Json;
using System.Text.RegularExpressions;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Apps.Stacks;
using Gantry.Manager.Features.Delivery.Sources.Previews;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Services;
using Gantry.Model.Sources;
using Gantry.Orchestration.Planning.Conditions;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Manager.Features.Delivery.Sources;

/// <summary>What users do with the source of a stack. Each method throws <see cref="ApiProblemException"/> if it refuses.</summary>
internal sealed partial class SourceOperations(
    StateStore store,
    DataKeyCipher cipher,
    CommitReader reader,
    CommitDeployer deployer,
    PreviewSetup previews,
    SourcePollLoop polls,
    ControlOperationExecutor executor,
    TimeProvider time
)
{
    private const int MaxTextLength = 16 << 10;

    private static readonly TimeSpan MinInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MaxInterval = TimeSpan.FromDays(1);

    public static GitSource Get(Snapshot state, string stack) =>
        state.FindByName<GitSource>(stack)
        ?? throw ApiProblemFactory
            .CreateNotFound($"Stack '{stack}' follows no repository. ")
            .WithNextStep(NextSteps.FollowRepository(stack));

    /// <summary>Deploys the newest commit, and follows the repository from then on. A refused deploy stores nothing.</summary>
    public async ValueTask<StackChangeReport> FollowAsync(
        string stack,
        PutSourceRequest request,
        StackEtagPrecondition condition,
        RequestContext call,
        CancellationToken ct
    )
    {
        ThrowIfPreview(store.Current, stack);
        var previous = store.Current.FindByName<GitSource>(stack);

        // Only an update turns previews off, because that deletes their data.
        if (previous?.Settings.Url == request.Settings.Url && request.Settings.Previews is null)
            request = request with { Settings = request.Settings with { Previews = previous.Settings.Previews } };
        var source = await ConfigureAsync(
            previous ?? new GitSource(stack, new GitSettings(""), []),
            request,
            call.Caller,
            takesOver: true,
            ct
        );
        var before = previous?.Settings ?? source.Settings;
        if (GitSettingsChanges.ListDropped(before, source.Settings) is [_, ..] dropped)
            throw ApiProblemFactory
                .CreateRefused(
                    $"Stack {stack} follows its repository with {string.Join(" and ", dropped)}, which this deploy would reset.  Repeat these options to keep them."
                )
                .WithNextStep(NextSteps.UpdateSource(stack));
        var setup = await previews.PrepareAsync(previous, source, namesPattern: false, call, ct);
        var report = await DeployAsync(
            source,
            condition,
            call,
            context => previews.Commit(context, setup, ApplySettings(context, source, previous)),
            ct
        );
        if (previous is null)
            report = DeployStackOperation.AnnounceReplacement(report, stack);
        report = report
            .Announce(ChangeReview.Harmless($"{stack} follows {source.Settings.Url}, and each new commit is deployed."))
            .Announce(setup.Review(stack));
        return report with
        {
            Warnings = [.. GitSettingsChanges.Describe(before, source.Settings), .. setup.Warnings, .. report.Warnings],
        };
    }

    /// <summary>
    /// Changes some settings. Another ref or other files are deployed at once, unless the source is paused or the stack is stopped.
    /// </summary>
    public async ValueTask<StackChangeReport> UpdateAsync(
        string stack,
        UpdateSourceRequest update,
        StackEtagPrecondition condition,
        RequestContext call,
        CancellationToken ct
    )
    {
        var (state, previous) = (store.Current, Get(store.Current, stack));
        ThrowIfPreview(state, stack);
        if (update.AllowRemove?.Except(previous.Settings.AllowRules ?? []).ToList() is [var missing, ..])
            throw ApiProblemFactory
                .CreateRefused($"The source of stack {stack} has no rule '{missing}'. ")
                .WithNextStep(NextSteps.InspectSource(stack));
        var settings = GitSettingsChanges.Apply(previous.Settings, update) with
        {
            Previews = PreviewSetup.Apply(previous.Settings.Previews, update),
        };
        var hasNewSelection = GitSettingsChanges.HasNewSelection(previous.Settings, settings);

        // Whoever chooses what is deployed must not get the rights of the previous owner.
        var takesOver =
            hasNewSelection
            || update is not { HostKey: null, AllowAdd: null or [] }
            || SourceAccess.FindCaller(state, previous) is null;
        var source = await ConfigureAsync(
            previous,
            new(settings, update.Credentials, update.HostKey),
            call.Caller,
            takesOver,
            ct
        );
        var setup = await previews.PrepareAsync(previous, source, update.Previews is not null, call, ct);
        var report =
            hasNewSelection && !previous.IsPaused && state.FindStack(stack) is { IsStopped: false }
                ? await DeployAsync(source, condition, call, Prepare, ct)
                : await SaveAsync(source, condition, call, Prepare, ct);
        return report.Announce(setup.Review(stack)) with { Warnings = [.. setup.Warnings, .. report.Warnings] };

        GitSource? Prepare(ChangeContext context)
        {
            var next = previews.Commit(context, setup, ApplySettings(context, source, previous));
            return update.AcceptsImages ? next?.AcceptImages() : next;
        }
    }

    /// <summary>Deploys the newest commit, even if it was tried before, or the source is paused.</summary>
    /// <param name="rebuilds">Builds its images again, even if their contexts are unchanged.</param>
    public async ValueTask<StackChangeReport> SyncAsync(
        string stack,
        bool rebuilds,
        StackEtagPrecondition condition,
        RequestContext call,
        CancellationToken ct
    )
    {
        var source = Get(store.Current, stack);
        var report = await DeployAsync(
            source,
            condition,
            call,
            context =>
                context.Tx.State.FindByName<GitSource>(stack) is { } current && current.UpdatedAt == source.UpdatedAt
                    ? current with
                    {
                        UpdatedAt = context.Now,
                    }
                    : null,
            ct,
            rebuilds
        );
        return report with { IsRoutine = true };
    }

    public ValueTask<GitSource> WakeAsync(string stack, RequestContext call, CancellationToken ct) =>
        store.UpdateAsync(
            tx =>
            {
                var source = Get(tx.State, stack).RequestPoll();
                tx.Put(source);
                return source;
            },
            call.IsDryRun,
            ct
        );

    public ValueTask<GitSource> SetPausedAsync(
        string stack,
        bool isPaused,
        RequestContext call,
        CancellationToken ct
    ) =>
        store.UpdateAsync(
            tx =>
            {
                var source = Get(tx.State, stack);
                if (source.IsPaused == isPaused && source.PauseReason is null)
                    return source;
                source = source.SetPaused(isPaused, time.GetUtcNow());
                tx.Put(source);
                return isPaused
                    ? Record(tx, source, call, SourceEventType.Paused, "paused")
                    : Record(tx, source, call, SourceEventType.Resumed, "resumed");
            },
            call.IsDryRun,
            ct
        );

    /// <summary>Deletes the settings and the credentials. The stack keeps running.</summary>
    public ValueTask<GitSource> RemoveAsync(string stack, RequestContext call, CancellationToken ct) =>
        store.UpdateAsync(
            tx =>
            {
                var source = Get(tx.State, stack);
                ThrowIfPreview(tx.State, stack);
                if (tx.State.GetPreviews(stack).Any())
                    throw ApiProblemFactory
                        .CreateRefused($"Stack {stack} has previews, which cannot stay without its source. ")
                        .WithNextStep(NextSteps.DeletePreviews(stack));
                tx.Remove(source);
                return Record(tx, source, call, SourceEventType.Removed, "ended");
            },
            call.IsDryRun,
            ct
        );

    private static void ThrowIfPreview(Snapshot state, string stack)
    {
        if (state.FindStack(stack)?.Preview is { } preview)
            throw ApiProblemFactory
                .CreateRefused(
                    $"Stack {stack} is a preview, and has the settings of its parent. To remove it, run 'gantry stack rm {stack}'."
                )
                .WithNextStep(NextSteps.UpdateSource(preview.Parent));
    }

    /// <summary>Checks the settings, and returns the source with them.</summary>
    /// <param name="takesOver">Makes the caller its owner.</param>
    private async Task<GitSource> ConfigureAsync(
        GitSource previous,
        PutSourceRequest request,
        Caller caller,
        bool takesOver,
        CancellationToken ct
    )
    {
        var settings = request.Settings;
        var url = GitUrl.TryParse(settings.Url)
            ?? throw ApiProblemFactory.CreateRefused(
                "The URL of the repository must have the form https://HOST/PATH, ssh://USER@HOST/PATH or USER@HOST:PATH, without a password. Pass a token with --git-token-file."
            );
        var isSameUrl = previous.Settings.Url == settings.Url;
        var credentials = GitSettingsChanges.Apply(
            isSameUrl ? reader.OpenCredentials(previous) : new(),
            request.Credentials
        );
        if (
            (
                StackAdmissionChecks.ValidateName(previous.Stack)
                ?? Validate(settings)
                ?? Validate(url, credentials, request.HostKey)
            ) is
            { } problem
        )
            throw ApiProblemFactory.CreateRefused(problem);
        if (takesOver)
            CheckAccess(store.Current, caller, settings, isSameUrl ? null : url);
        var source = isSameUrl ? previous : previous with { HostKey = null, PinnedRef = null, Reporting = null };
        return WithAuthor(source, caller, takesOver) with
        {
            Settings = settings,
            SealedCredentials = cipher.Seal(
                JsonSerializer.SerializeToUtf8Bytes(credentials, ApiJsonContext.Default.GitCredentials)
            ),
            HostKey = await PinHostKeyAsync(url, request.HostKey, source.HostKey, ct),
            PinnedRef = previous.Settings.Ref == settings.Ref ? source.PinnedRef : null,
            Reporting = await ConfigureReportingAsync(url, request.Credentials?.StatusToken, source.Reporting, ct),
        };
    }

    /// <param name="token">See <see cref="GitCredentials.StatusToken"/>.</param>
    private async Task<CommitStatusReporting?> ConfigureReportingAsync(
        GitUrl url,
        string? token,
        CommitStatusReporting? current,
        CancellationToken ct
    )
    {
        if (token is null or "")
            return token is null ? current : null;
        if (token.Length > MaxTextLength || token.AsSpan().ContainsAnyExceptInRange('!', '~'))
            throw ApiProblemFactory.CreateRefused("The file with the status token must contain only that token.");
        try
        {
            return await new CommitStatusClient(token, time).DetectAsync(url, ct);
        }
        catch (GitException ex)
        {
            throw ApiProblemFactory.CreateRefused(ex.Message);
        }
    }

    private GitSource WithAuthor(GitSource source, Caller caller, bool takesOver)
    {
        var valid = (source.SetBy ?? []).Where(id => store.Current.Find(id) is not null);
        source = source with { SetBy = [.. caller.Credential is { } credential ? valid.Union([credential]) : valid] };
        return takesOver
            ? source with
            {
                Owner = caller is { Credential: null, IsLimited: false } or { Name: UserCredentialItem.AdminName }
                    ? null
                    : caller.Name,
                IsOwnerRemoved = false,
            }
            : source;
    }

    /// <summary>Records the event, and returns the stored source with the new settings. What polls have found stays.</summary>
    /// <returns>Null if a user has changed the source meanwhile, or has revoked the caller's token.</returns>
    private GitSource? ApplySettings(ChangeContext context, GitSource source, GitSource? previous)
    {
        var current = context.Tx.State.FindByName<GitSource>(source.Stack);
        if (current?.UpdatedAt != previous?.UpdatedAt || source.SetBy!.Any(id => context.Tx.State.Find(id) is null))
            return null;
        current ??= source;
        context.RecordEvent(
            SourceEventType.Set,
            string.Join(
                ' ',
                [
                    $"{context.Actor} set stack {source.Stack} to follow {source.Settings.Url}.",
                    .. GitSettingsChanges.Describe(current.Settings, source.Settings),
                ]
            ),
            source.Stack
        );
        return current with
        {
            Settings = source.Settings,
            // Encrypted again, so that a rotation of the data key meanwhile cannot miss the value.
            SealedCredentials = cipher.Seal(cipher.Open(source.SealedCredentials)),
            HostKey = source.HostKey,
            Reporting =
                source.Reporting?.RepositoryUrl == current.Reporting?.RepositoryUrl
                    ? current.Reporting
                    : source.Reporting,
            Owner = source.Owner,
            IsOwnerRemoved = source.IsOwnerRemoved,
            SetBy = source.SetBy,
            UpdatedAt = context.Now,
        };
    }

    /// <summary>Stores settings with which the repository can be read, and leaves the rest to the next poll.</summary>
    private async ValueTask<StackChangeReport> SaveAsync(
        GitSource source,
        StackEtagPrecondition condition,
        RequestContext call,
        Func<ChangeContext, GitSource?> prepare,
        CancellationToken ct
    )
    {
        using var git = reader.Connect(source);
        var (stack, reference) = (source.Stack, await ResolveRefAsync(git, source, ct));
        return await executor.RunAsync(
            context =>
            {
                var state = context.Tx.State;
                if (condition.Check(stack, state.FindStack(stack)) is { } stale)
                    return new StackChangeOutcome.PreconditionFailed(stale);
                if (WithPinnedRef(prepare(context), reference) is not { } next)
                    return CommitDeployer.CreateConflict(stack);
                var hasNewSelection = GitSettingsChanges.HasNewSelection(Get(state, stack).Settings, next.Settings);
                context.Tx.Put(next.ApplyAtNextPoll(hasNewSelection));
                return new StackChangeOutcome.Unchanged(
                    stack,
                    $"The settings apply to the next poll of {stack}{(next.IsPaused ? ", which is paused" : "")}."
                )
                {
                    Advice = next.IsPaused ? $"Resume it with 'gantry source resume {stack}'." : null,
                };
            },
            call,
            ct
        );
    }

    private static async Task<string> ResolveRefAsync(GitClient git, GitSource source, CancellationToken ct)
    {
        try
        {
            return (await git.ResolveAsync(source.PinnedRef ?? source.Settings.Ref, ct)).Ref;
        }
        catch (GitException ex)
        {
            throw ApiProblemFactory.CreateRefused(ex.Message);
        }
    }

    private static GitSource? WithPinnedRef(GitSource? source, string reference) =>
        source is null ? null : source with { PinnedRef = reference == GitClient.Head ? null : reference };

    private IEnumerable<string> FindWarnings(string stack, StackChangeOutcome outcome)
    {
        if (store.Current.FindByName<GitSource>(stack) is not { } source)
            yield break;
        if (source.IsPaused)
            yield return $"The source stays paused. To deploy new commits again: gantry source resume {stack}";
        if (
            outcome is StackChangeOutcome.Unchanged { BuildingCommit: null }
            && SourceConditions.FindOutdatedBuild(store.Current, source) is { } build
        )
            yield return $"{build.Message} {build.Fix}";
    }

    private async ValueTask<StackChangeReport> DeployAsync(
        GitSource source,
        StackEtagPrecondition condition,
        RequestContext call,
        Func<ChangeContext, GitSource?> prepare,
        CancellationToken ct,
        bool rebuilds = false
    )
    {
        try
        {
            var caller = SourceAccess.ResolveCaller(store.Current, source);
            using var git = reader.Connect(source);
            var reference = await ResolveRefAsync(git, source, ct);
            var checkout = await reader.CheckOutAsync(git, source, reference, ct);
            var report = await deployer.DeployAsync(
                source,
                checkout with
                {
                    IsRebuild = rebuilds,
                },
                condition,
                call with
                {
                    Caller = caller,
                },
                context => WithPinnedRef(prepare(context), reference),
                ct
            );
            if (report is { IsDryRun: false, Outcome.IsRefusal: false })
                polls.RecordFetch(source.Stack);
            return report with { Warnings = [.. FindWarnings(source.Stack, report.Outcome), .. report.Warnings] };
        }
        catch (GitException ex)
        {
            throw ApiProblemFactory.CreateRefused(ex.Message);
        }
    }

    /// <param name="url">Null if the stack follows it already.</param>
    private static void CheckAccess(Snapshot state, Caller caller, GitSettings settings, GitUrl? url)
    {
        if (settings.AllowRules is [_, ..] && caller.Access < AccessLevel.Operate)
            throw ApiProblemFactory.CreateForbidden(
                $"Only an operator can give allow rules to a repository, or change what one with such rules deploys. Without them, it has those of {caller.Name}."
            );
        ApiProblemFactory.ThrowIfForbidden(url is null ? null : SourceAccess.CheckHost(state, caller, url));
    }

    private async Task<string?> PinHostKeyAsync(GitUrl url, string? fingerprint, string? pinned, CancellationToken ct)
    {
        if (!url.IsSsh || (fingerprint is null && pinned is not null))
            return pinned;
        try
        {
            string[] expected = fingerprint is null ? [] : [fingerprint];
            var keys = await GitClient.ScanHostKeysAsync(url, expected, time, ct);
            return SshHostKey.Find(keys, expected)
                ?? throw ApiProblemFactory.CreateRefused(
                    SshHostKey.GetPreferredFingerprint(keys) is { } shown
                        ? $"The host key of {url.Authority} {(fingerprint is null ? "is not pinned" : "has another fingerprint")}. Compare it with the one that the server's owner publishes, and then pass: --git-host-key {shown}"
                        : $"No SSH server at {url.Authority} responds to the manager."
                );
        }
        catch (Exception ex) when (ex is GitException or TimeoutException)
        {
            throw ApiProblemFactory.CreateRefused($"Cannot read the host key of {url.Authority}. {ex.Message}");
        }
    }

    private GitSource Record(Transaction tx, GitSource source, RequestContext call, string type, string verb)
    {
        var message = $"{call.Actor} {verb} the deploys of stack {source.Stack} from {source.Settings.Url}.";
        tx.AddEvent(call.Actor.CreateEvent(time.GetUtcNow(), type, message) with { Stack = source.Stack });
        return source;
    }

    private static string? Validate(GitSettings settings)
    {
        if (settings.Ref is { } name && !RefRegex().IsMatch(name))
            return $"'{name}' is not the name of a branch or a tag.";
        if (settings.Interval < MinInterval || settings.Interval > MaxInterval)
            return "The interval must be from 5s to 24h.";
        if (settings.ImageTimeout < TimeSpan.Zero || settings.ImageTimeout > MaxInterval)
            return "The image timeout must be from 0s to 24h.";
        if (!HasRelativePaths(settings) || settings.Profiles?.Contains(null) == true)
            return "With a repository, each file must be a path from the root of that repository.";
        return settings
            .AllowRules?.Select(rule => Privilege.ValidateRule(rule ?? ""))
            .FirstOrDefault(found => found is not null);
    }

    private static bool HasRelativePaths(GitSettings settings)
    {
        string[] paths = [.. settings.Files ?? [], .. settings.EnvFiles ?? [], settings.ProjectDirectory ?? "."];
        return !paths.Any(path => path is null or "" or "-" || Path.IsPathRooted(path));
    }

    private static string? Validate(GitUrl url, GitCredentials credentials, string? hostKey) =>
        (url.IsSsh, credentials, hostKey) switch
        {
            (_, { Token.Length: > MaxTextLength } or { SshKey.Length: > MaxTextLength }, _) =>
                "The file with the credentials is too large for a token or a key.",
            (true, not { Token: null, SshKey: not null }, _) => "An SSH URL needs --git-key-file, and takes no token.",
            (false, { SshKey: not null }, _) or (false, _, not null) =>
                "An HTTPS URL takes neither --git-key-file nor --git-host-key.",
            _ => null,
        };

    [GeneratedRegex(@"\A[A-Za-z0-9_][A-Za-z0-9._/+@-]{0,200}\z")]
    private static partial Regex RefRegex();
}
