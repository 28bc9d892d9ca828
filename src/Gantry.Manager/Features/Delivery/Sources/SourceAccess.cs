using Gantry.Manager.Changes;
using Gantry.Manager.Features.Access.Users;
using Gantry.Model.Services;
using Gantry.Model.Sources;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Manager.Features.Delivery.Sources;

/// <summary>Decides what a repository may deploy, and which hosts the manager may fetch from. Pure.</summary>
/// <remarks>
/// Everyone who can push decides what is deployed. Therefore:
/// <list type="number">
/// <item>A repository is at most a deployer of its one stack, whoever has set it up.</item>
/// <item>It deploys only while that user, its owner, may deploy the stack.</item>
/// <item>Its own allow rules count only while its owner is an operator of the stack.</item>
/// <item>A preview gets no rule that gives access to a node or to another stack.</item>
/// </list>
/// </remarks>
internal static class SourceAccess
{
    private static readonly string[] PublicHosts = ["github.com", "gitlab.com", "codeberg.org", "bitbucket.org"];

    /// <exception cref="GitException">The owner may no longer deploy the stack.</exception>
    public static Caller ResolveCaller(Snapshot state, GitSource source) =>
        FindCaller(state, source)
        ?? throw new GitException(
            $"User {source.Owner}, who has set up the repository, may no longer deploy this stack. To take it over, run 'gantry source update {source.Stack}' as a user who may."
        );

    /// <returns>The rights with which the repository deploys; null if it may not.</returns>
    public static Caller? FindCaller(Snapshot state, GitSource source)
    {
        if (FindOwner(state, source) is not { } owner)
            return null;
        var access = owner.GetAccessLevel(source.Stack);
        if (access < AccessLevel.Write)
            return null;
        var ownRules = access >= AccessLevel.Operate ? source.Settings.AllowRules : null;
        var isPreview = state.IsPreview(source.Stack);
        return new Caller("git", AccessLevel.Write)
        {
            Stack = source.Stack,
            IsRepository = true,
            IsPreview = isPreview,
            AllowRules = [.. owner.AllowRules.Concat(ownRules ?? []).Where(rule => !isPreview || IsForPreviews(rule))],
        };
    }

    /// <summary>As with registries, a host needs a rule unless it is a public one, or a stack follows it already.</summary>
    public static StackChangeOutcome.Forbidden? CheckHost(Snapshot state, Caller caller, GitUrl url)
    {
        if (PublicHosts.Contains(url.Authority))
            return null;
        var isFollowed = state
            .GetAll<GitSource>()
            .Any(source => GitUrl.TryParse(source.Settings.Url)?.Authority == url.Authority);
        if (isFollowed && !url.IsLoopback)
            return null;
        return caller.CheckHostAccess([
            Privilege.Create(
                $"requests from the managers to {url.Authority}, a git server that no stack follows yet",
                PrivilegeField.GitHost,
                url.Authority
            ),
        ]);
    }

    /// <summary>Whether an allow rule only says where code and images may come from.</summary>
    public static bool IsForPreviews(string rule) =>
        new[] { PrivilegeField.GitHost, PrivilegeField.GitRepository, PrivilegeField.ImageRegistry }.Any(field =>
            rule.StartsWith($"{field}=", StringComparison.Ordinal)
        );

    /// <returns>Null if the user was removed.</returns>
    private static Caller? FindOwner(Snapshot state, GitSource source)
    {
        if (source.Owner is null)
            return new Caller("", AccessLevel.Admin);
        return !source.IsOwnerRemoved && state.FindUser(source.Owner) is { } user
            ? UserAccessResolver.Resolve(state, user)
            : null;
    }
}
