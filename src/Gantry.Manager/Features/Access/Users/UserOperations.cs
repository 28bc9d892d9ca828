using System.Collections.ObjectModel;
using System.Text.RegularExpressions;
using Gantry.Compose.Mapping;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Services;
using Gantry.Model.Sources;
using Gantry.Model.Users;
using Gantry.Store;

namespace Gantry.Manager.Features.Access.Users;

/// <summary>Creates, changes and removes users and groups.</summary>
internal sealed partial class UserOperations(StateStore store, TimeProvider time)
{
    public const string UsersExist = "Users already exist. Log in, or ask an administrator for an account.";

    private static readonly RoleGrant Admin = new(Role.Admin);

    /// <summary>Names that events have used for the server's built-in callers.</summary>
    private static readonly string[] ReservedNames = ["local", "admin", "gantry"];

    public static bool IsValidName(string name) => NameRegex().IsMatch(name) && !ReservedNames.Contains(name);

    public ValueTask<User> StoreAsync(
        string name,
        PutUserRequest request,
        ExistencePrecondition precondition,
        RequestContext call,
        CancellationToken ct
    ) => StoreIfAsync(state => precondition.Require("user", name, state.FindUser(name)), name, request, call, ct);

    /// <summary>Creates an administrator, unless there is a user already.</summary>
    public ValueTask<User> CreateFirstAsync(string password, Actor actor, CancellationToken ct) =>
        StoreIfAsync(
            state =>
            {
                if (state.HasFirstUser())
                    throw ApiProblemFactory.CreateRefused(UsersExist);
            },
            actor.Name,
            new PutUserRequest([Admin], Password: password),
            new RequestContext(actor),
            ct
        );

    private async ValueTask<User> StoreIfAsync(
        Action<Snapshot> check,
        string name,
        PutUserRequest request,
        RequestContext call,
        CancellationToken ct
    )
    {
        if (request.Password is { Length: < PasswordHasher.MinPasswordLength })
            throw ApiProblemFactory.CreateRefused(
                $"The password is too short: use at least {PasswordHasher.MinPasswordLength} characters."
            );
        var hash = request.Password is { } password ? await Task.Run(() => PasswordHasher.Hash(password), ct) : null;
        return await store.UpdateAsync(
            tx =>
            {
                check(tx.State);
                return Store(tx, name, request, hash, call);
            },
            call.IsDryRun,
            ct
        );
    }

    private User Store(Transaction tx, string name, PutUserRequest request, string? hash, RequestContext call)
    {
        var (state, now, actor) = (tx.State, time.GetUtcNow(), call.Actor);
        if (state.FindUser(name) is not { } existing)
        {
            if (!IsValidName(name))
                throw ApiProblemFactory.CreateRefused(
                    $"'{name}' is not a valid user name: use up to 63 letters, digits and . _ @ + ' -, and none of the reserved names {string.Join(", ", ReservedNames)}."
                );
            existing = new User(name, [], now);
        }

        var next = AllowCurrentUse(state, ApplyRequest(existing, request, hash), request);
        if (FindProblem(state, existing, next, request, actor) is { } problem)
            throw ApiProblemFactory.CreateRefused(problem);

        var hasNewPassword = hash is not null && existing.PasswordHash is not null;
        if (hasNewPassword)
            next = next with { PasswordChangedAt = GetChangeTime(next.PasswordChangedAt) };
        if (AreDifferent(existing.Roles, next.Roles) || AreDifferent(existing.Groups, next.Groups))
            next = WithChangedRoles(next);
        tx.Put(next);
        KeepOwnLogin(tx, next, call.Caller);
        CredentialRules.RemoveEnded(tx);
        var isNew = state.FindUser(name) is null;
        tx.AddEvent(
            actor.CreateEvent(
                now,
                isNew ? EventType.UserCreated : EventType.UserUpdated,
                $"{actor} {(isNew ? "created" : "changed")} user {name}: {FormatRoles(next)}{FormatRules(next.AllowRules)}{FormatSignIn(next)}{(hasNewPassword ? ", new password" : "")}{FormatTotp(existing, next)}."
            ) with
            {
                Difference = EventDifference.FromSettings(
                    ("roles", FormatRoles(existing), FormatRoles(next)),
                    ("allow", string.Join(", ", existing.AllowRules), string.Join(", ", next.AllowRules))
                ),
            }
        );
        return next;
    }

    public ValueTask<User> RemoveAsync(string name, RequestContext call, CancellationToken ct) =>
        store.UpdateAsync(
            tx =>
            {
                if (tx.State.FindUser(name) is not { } user)
                    throw ApiProblemFactory.CreateNotFound(
                        $"User '{name}' not found. List users with 'gantry user ls'."
                    );
                if (
                    FindLockout(tx.State, tx.State.Users.Except([user]), tx.State.UserGroups, call.Actor) is { } lockout
                )
                    throw ApiProblemFactory.CreateRefused(lockout);
                tx.Remove(user);
                CredentialRules.RemoveEnded(tx);
                foreach (var token in tx.State.JoinTokens.Where(token => token.CreatedBy == name).ToList())
                    tx.Remove(token.Id);
                foreach (var source in tx.State.GetAll<GitSource>().Where(source => source.Owner == name).ToList())
                    tx.Put(source with { IsOwnerRemoved = true, UpdatedAt = time.GetUtcNow() });
                tx.AddEvent(
                    call.Actor.CreateEvent(
                        time.GetUtcNow(),
                        EventType.UserRemoved,
                        $"{call.Actor} removed user {name}."
                    )
                );
                return user;
            },
            call.IsDryRun,
            ct
        );

    public ValueTask<UserGroup> StoreGroupAsync(
        string name,
        PutUserGroupRequest request,
        ExistencePrecondition precondition,
        RequestContext call,
        CancellationToken ct
    ) =>
        store.UpdateAsync(
            tx =>
            {
                var before = tx.State.FindUserGroup(name);
                precondition.Require("group", name, before);
                var group = new UserGroup(name, request.Roles, before?.CreatedAt ?? time.GetUtcNow())
                {
                    AllowRules = [.. request.AllowRules?.Distinct() ?? []],
                    SsoGroups = GetSsoGroups(request, before),
                    Labels = request.Labels ?? before?.Labels ?? ReadOnlyDictionary<string, string>.Empty,
                };
                if (FindProblem(tx.State, group, call.Actor) is { } problem)
                    throw ApiProblemFactory.CreateRefused(problem);
                if (before is not null && AreDifferent(before.Roles, group.Roles))
                    RecordChangedRoles(tx, name);
                tx.Put(group);
                tx.AddEvent(
                    call.Actor.CreateEvent(
                        time.GetUtcNow(),
                        EventType.GroupUpdated,
                        $"{call.Actor} changed group {name}: {string.Join(", ", group.Roles)}{FormatRules(group.AllowRules)}{string.Concat(group.SsoGroups.Select(value => $", SSO group {value}"))}."
                    ) with
                    {
                        Difference = Compare(before, group),
                    }
                );
                return group;
            },
            call.IsDryRun,
            ct
        );

    public ValueTask<UserGroup> RemoveGroupAsync(string name, RequestContext call, CancellationToken ct) =>
        store.UpdateAsync(
            tx =>
            {
                if (tx.State.FindUserGroup(name) is not { } group)
                    throw ApiProblemFactory.CreateNotFound(
                        $"Group '{name}' not found. List groups with 'gantry group ls'."
                    );
                if (
                    tx.State.Users.Where(u => u.Groups.Contains(name)).Select(u => u.Name).ToList() is
                    { Count: > 0 } members
                )
                    throw ApiProblemFactory.CreateRefused(
                        $"Group '{name}' still has members: {string.Join(", ", members)}. Remove them from the group with 'gantry user update' first."
                    );
                tx.Remove(group);
                tx.AddEvent(
                    call.Actor.CreateEvent(
                        time.GetUtcNow(),
                        EventType.GroupRemoved,
                        $"{call.Actor} removed group {name}."
                    )
                );
                return group;
            },
            call.IsDryRun,
            ct
        );

    private string? FindProblem(Snapshot state, User before, User after, PutUserRequest request, Actor actor) =>
        ValidateRules(before, request)
        ?? ValidateTrustRules(request.TrustRules)
        ?? ValidateTrustRules(request.TrustAdd)
        ?? LabelValidator.Validate("A user", request.Labels)
        ?? ValidateInvitation(after)
        ?? ValidateGrants(state, after)
        ?? ValidateStackNames(after.Roles.Except(before.Roles))
        ?? FindLockout(state, state.Users.Except([before]).Append(after), state.UserGroups, actor);

    private string? FindProblem(Snapshot state, UserGroup group, Actor actor) =>
        !NameRegex().IsMatch(group.Name)
            ? $"'{group.Name}' is not a valid name for a group: use up to 63 letters, digits and . _ @ + ' -."
        : group.Roles.Count == 0 ? $"Group '{group.Name}' needs at least one role. Set it with --role."
        : ValidateGrants(group.Roles)
            ?? ValidateStackNames(group.Roles.Except(state.FindUserGroup(group.Name)?.Roles ?? []))
            ?? ValidateRules(group.AllowRules)
            ?? LabelValidator.Validate("A group", group.Labels)
            ?? FindLockout(
                state,
                state.Users,
                state.UserGroups.Where(other => other.Name != group.Name).Append(group),
                actor
            );

    // Callers on the server's socket or with its admin token remain administrators, whatever happens to the users.
    private string? FindLockout(Snapshot before, IEnumerable<User> users, IEnumerable<UserGroup> groups, Actor actor)
    {
        return
            !ReservedNames.Contains(actor.Name) && (LosesLast(_ => true) || LosesLast(user => CanLogIn(before, user)))
            ? "After this change no user who can log in would have the role admin. Give it to another user first, or run the command on the server."
            : null;

        bool LosesLast(Func<User, bool> counts) =>
            HasAdmin(before.Users.Where(counts), before.UserGroups) && !HasAdmin(users.Where(counts), groups);
    }

    private static bool HasAdmin(IEnumerable<User> users, IEnumerable<UserGroup> groups) =>
        users.Any(user =>
            user.Roles.Contains(Admin)
            || groups.Any(group => user.Groups.Contains(group.Name) && group.Roles.Contains(Admin))
        );

    private bool CanLogIn(Snapshot state, User user) =>
        user is { PasswordHash: not null } or { ExternalId: not null }
        || state.Credentials.Any(credential =>
            credential is { Roles.Count: 0, IsPollOnly: false }
            && credential.User == user.Name
            && credential.ExpiresAt > time.GetUtcNow()
        );

    private static bool AreDifferent<T>(IReadOnlyList<T> before, IReadOnlyList<T> after) =>
        !before.All(after.Contains) || !after.All(before.Contains);

    // Each change needs a time of its own, also while the clock stands still.
    private DateTimeOffset GetChangeTime(DateTimeOffset? previous)
    {
        var now = time.GetUtcNow();
        return previous >= now ? previous.Value.AddTicks(1) : now;
    }

    private User WithChangedRoles(User user) => user with { RolesChangedAt = GetChangeTime(user.RolesChangedAt) };

    private void RecordChangedRoles(Transaction tx, string group)
    {
        foreach (var member in tx.State.Users.Where(user => user.Groups.Contains(group)).ToList())
            tx.Put(WithChangedRoles(member));
        CredentialRules.RemoveEnded(tx);
    }

    // A user who changes their password from the command line stays logged in there.
    private static void KeepOwnLogin(Transaction tx, User user, Caller caller)
    {
        var own = caller.Credential is { } id ? tx.State.Find(id) : null;
        if (own?.Purpose == CredentialPurpose.CliLogin && own.User == user.Name)
            tx.Put(own with { Parent = CredentialParent.FromUser(user) });
    }

    private static List<string> GetSsoGroups(PutUserGroupRequest request, UserGroup? before) =>
        [.. (request.SsoGroups ?? before?.SsoGroups ?? []).Where(value => !string.IsNullOrEmpty(value))];

    private static User ApplyRequest(User user, PutUserRequest request, string? hash) =>
        user with
        {
            Roles = [.. (request.Roles ?? user.Roles).Union(request.RolesAdd ?? [])],
            Groups = request.Groups ?? user.Groups,
            AllowRules = [.. user.AllowRules.Except(request.AllowRemove ?? []).Union(request.AllowAdd ?? [])],
            Labels = request.Labels ?? user.Labels,
            PasswordHash = hash ?? user.PasswordHash,
            TrustRules = GetTrustRules(user, request),
            IsInvited = request.Invite || user.IsInvited,
            TotpSecret = request.RemoveTotp ? null : user.TotpSecret,
        };

    private static User AllowCurrentUse(Snapshot state, User user, PutUserRequest request)
    {
        if (!request.AllowsCurrentUse)
            return user;
        var rights = UserAccessResolver.Resolve(state, user);
        var needed = CurrentUseRules
            .Find(state, [.. request.Roles ?? [], .. request.RolesAdd ?? []], rights.AllowRules)
            .Where(use =>
                rights.GetAccessLevel(use.Stack) < AccessLevel.Operate
                && (use.IsOnHost || rights.Access < AccessLevel.Write)
            );
        return user with { AllowRules = [.. user.AllowRules.Union(needed.Select(use => use.Privilege.Rule))] };
    }

    /// <summary>Checks the stacks of roles that are new. Such a stack need not exist yet.</summary>
    /// <returns>Null if each name is possible.</returns>
    public static string? ValidateStackNames(IEnumerable<RoleGrant> roles) =>
        roles
            .Select(role => role.Stack)
            .FirstOrDefault(stack => stack is not null && !ResourceNameValidator.IsStackName(stack))
            is { } invalid
            ? $"No stack can have the name '{invalid}': it has only a-z, 0-9, '_' and '-', and starts with a letter or digit."
            : null;

    private static IReadOnlyList<TrustRule>? GetTrustRules(User user, PutUserRequest request)
    {
        var rules = request.TrustRules ?? user.TrustRules;
        if (request.TrustAdd is null)
            return rules;
        return [.. (rules ?? []).UnionBy(request.TrustAdd, rule => $"{rule}")];
    }

    private static string? ValidateTrustRules(IReadOnlyList<TrustRule>? rules) =>
        rules?.Select(rule => rule.Validate()).FirstOrDefault(problem => problem is not null);

    // A rule that was misspelt when it was removed would stay in force unnoticed.
    private static string? ValidateRules(User user, PutUserRequest request) =>
        request.AllowRemove?.Except(user.AllowRules).ToList() is [var missing, ..]
            ? $"User '{user.Name}' has no rule '{missing}'. Show their rules with 'gantry user inspect {user.Name}', and those of groups with 'gantry group ls'."
            : ValidateRules(request.AllowAdd);

    private static string? ValidateRules(IReadOnlyList<string>? rules) =>
        rules?.Select(r => Privilege.ValidateRule(r ?? "")).FirstOrDefault(p => p is not null);

    // Each login replaces the groups with those of the provider.
    private static string? ValidateInvitation(User user) =>
        user.IsInvited && (user.Groups.Count > 0 || !user.Name.Contains('@', StringComparison.Ordinal))
            ? "An invited user needs their email address as their name, and roles instead of groups."
            : null;

    private static List<string>? Compare(UserGroup? before, UserGroup after) =>
        EventDifference.FromSettings(
            ("roles", string.Join(", ", before?.Roles ?? []), string.Join(", ", after.Roles)),
            ("allow", string.Join(", ", before?.AllowRules ?? []), string.Join(", ", after.AllowRules))
        );

    private static string FormatRules(IReadOnlyList<string> rules) => string.Concat(rules.Select(r => $", allow {r}"));

    private static string FormatSignIn(User user) =>
        string.Concat((user.TrustRules ?? []).Select(rule => $", trust {rule}")) + (user.IsInvited ? ", invited" : "");

    private static string FormatTotp(User before, User after) =>
        before.TotpSecret is not null && after.TotpSecret is null ? ", one-time passwords turned off" : "";

    private static string FormatRoles(User user) =>
        string.Join(", ", user.Roles.Select(r => $"{r}").Concat(user.Groups.Select(g => $"group {g}")));

    private static string? ValidateGrants(Snapshot state, User user) =>
        user.Groups.FirstOrDefault(g => state.FindUserGroup(g) is null) is { } missing
            ? $"Group '{missing}' not found. List groups with 'gantry group ls'."
        : user.Roles.Count == 0 && user.Groups.Count == 0
            ? $"User '{user.Name}' needs at least one role or group. Set --role or --group."
        : ValidateGrants(user.Roles);

    private static string? ValidateGrants(IReadOnlyList<RoleGrant> roles) =>
        roles.FirstOrDefault(r => !RoleGrant.TryParse($"{r}", out _)) is { } invalid
            ? $"'{invalid}' is not a role: use viewer, deployer, operator or admin, and ROLE:STACK for a single stack."
            : null;

    [GeneratedRegex(@"\A[A-Za-z0-9][A-Za-z0-9._@+'-]{0,62}\z")]
    private static partial Regex NameRegex();
}
