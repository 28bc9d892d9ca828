using System.Text.Json;
using System.Text.RegularExpressions;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Stacks;
using Gantry.Manager.State;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Services;
using Gantry.Model.Sources;

namespace Gantry.Manager.Features.Sources;

/// <summary>What users do with the source of a stack. Each method throws <see cref="ApiProblemException"/> if it refuses.</summary>
internal sealed partial class SourceOperations(
    StateStore store,
    DataKeyCipher cipher,
    CommitDeployer deployer,
    SourcePollLoop polls,
    TimeProvider time
)
{
    private const int MaxTextLength = 16 << 10;

    private static readonly TimeSpan MinInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MaxInterval = TimeSpan.FromDays(1);

    public static GitSource Get(Snapshot state, string stack) =>
        state.FindByName<GitSource>(stack)
        ?? throw ApiProblemFactory.CreateNotFound(
            $"Stack '{stack}' follows no repository. Begin with: gantry deploy {stack} --git URL"
        );

    /// <summary>Deploys the newest commit, and follows the repository from then on. A refused deploy stores nothing.</summary>
    public async ValueTask<StackChangeReport> FollowAsync(
        string stack,
        PutSourceRequest request,
        StackEtagPrecondition condition,
        RequestContext call,
        CancellationToken ct
    )
    {
        var (state, settings) = (store.Current, request.Settings);
        var url = GitUrl.TryParse(settings.Url)
            ?? throw ApiProblemFactory.CreateRefused(
                "The URL of the repository must have the form https://HOST/PATH, ssh://USER@HOST/PATH or USER@HOST:PATH, without a password. Pass a token with --git-token-file."
            );
        var previous =
            state.FindByName<GitSource>(stack) is { } found && found.Settings.Url == settings.Url ? found : null;
        var credentials = request.Credentials ?? (previous is null ? new() : deployer.OpenCredentials(previous));
        if (
            (
                StackAdmissionChecks.ValidateName(stack)
                ?? Validate(settings)
                ?? Validate(url, credentials, request.HostKey)
            ) is
            { } problem
        )
            throw ApiProblemFactory.CreateRefused(problem);
        CheckAccess(state, call.Caller, settings, previous is null ? url : null);

        var plaintext = JsonSerializer.SerializeToUtf8Bytes(credentials, ApiJsonContext.Default.GitCredentials);
        var source = new GitSource(stack, settings, [])
        {
            Owner = call.Caller is { Credential: null, IsLimited: false } ? null : call.Caller.Name,
            HostKey = await PinHostKeyAsync(url, request.HostKey, previous?.HostKey, ct),
        };
        return await DeployAsync(
            source with
            {
                SealedCredentials = cipher.Seal(plaintext),
            },
            condition,
            call,
            Prepare,
            ct
        );

        // Encrypted again, so that a rotation of the data key meanwhile cannot miss the value.
        GitSource Prepare(ChangeContext context)
        {
            context.RecordEvent(SourceEventType.Set, $"{context.Actor} set stack {stack} to follow {url}.", stack);
            return source with { SealedCredentials = cipher.Seal(plaintext), UpdatedAt = context.Now };
        }
    }

    /// <summary>Deploys the newest commit, even if it was tried before, or the source is paused.</summary>
    public ValueTask<StackChangeReport> SyncAsync(
        string stack,
        StackEtagPrecondition condition,
        RequestContext call,
        CancellationToken ct
    )
    {
        var source = Get(store.Current, stack);
        return DeployAsync(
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
            ct
        );
    }

    public ValueTask<GitSource> WakeAsync(string stack, RequestContext call, CancellationToken ct) =>
        store.UpdateAsync(
            tx =>
            {
                var source = Get(tx.State, stack);
                source = source with { PollRequests = source.PollRequests + 1 };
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
                if (source.IsPaused == isPaused)
                    return source;
                source = source with
                {
                    IsPaused = isPaused,
                    UpdatedAt = time.GetUtcNow(),
                    PollRequests = source.PollRequests + 1,
                };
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
                tx.Remove(source);
                return Record(tx, source, call, SourceEventType.Removed, "ended");
            },
            call.IsDryRun,
            ct
        );

    private async ValueTask<StackChangeReport> DeployAsync(
        GitSource source,
        StackEtagPrecondition condition,
        RequestContext call,
        Func<ChangeContext, GitSource?> prepare,
        CancellationToken ct
    )
    {
        try
        {
            var caller = SourceAccess.ResolveCaller(store.Current, source);
            using var git = deployer.Connect(source);
            var (reference, _) = await git.ResolveAsync(source.Settings.Ref, ct);
            var checkout = await deployer.CheckOutAsync(git, source, reference, ct);
            var report = await deployer.DeployAsync(
                source,
                checkout,
                condition,
                call with
                {
                    Caller = caller,
                },
                prepare,
                ct
            );
            if (report is { IsDryRun: false, Outcome.IsRefusal: false })
                polls.RecordFetch(source.Stack);
            return report;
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
                $"Only an operator can give allow rules to a repository. Without --allow, it has those of {caller.Name}."
            );
        ApiProblemFactory.ThrowIfForbidden(url is null ? null : SourceAccess.CheckHost(state, caller, url));
    }

    private async Task<string?> PinHostKeyAsync(GitUrl url, string? fingerprint, string? pinned, CancellationToken ct)
    {
        if (!url.IsSsh || (fingerprint is null && pinned is not null))
            return pinned;
        try
        {
            var keys = await GitClient.ScanHostKeysAsync(url, time, ct);
            return keys.FirstOrDefault(key => SshHostKey.ComputeFingerprint(key) == fingerprint?.TrimEnd('='))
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
