using Gantry.Manager.Changes;
using Gantry.Manager.Features.Users;
using Gantry.Manager.State;
using Gantry.Model.Services;
using Gantry.Model.Sources;

namespace Gantry.Manager.Features.Sources;

/// <summary>Decides what a repository may deploy, and which hosts the manager may fetch from. Pure.</summary>
internal static class SourceAccess
{
    private static readonly string[] PublicHosts = ["github.com", "gitlab.com", "codeberg.org", "bitbucket.org"];

    /// <exception cref="GitException">The owner may no longer deploy the stack.</exception>
    public static Caller ResolveCaller(Snapshot state, GitSource source) =>
        FindCaller(state, source)
        ?? throw new GitException(
            $"User {source.Owner}, who has set up the repository, may no longer deploy this stack. Run 'gantry deploy --git' as a user who may."
        );

    /// <summary>
    /// Everyone who can push decides what is deployed. So a repository is a deployer of its one stack, whoever has set it
    /// up, and loses its rights when that user does.
    /// </summary>
    public static Caller? FindCaller(Snapshot state, GitSource source)
    {
        var owner =
            source.Owner is null ? new Caller("", AccessLevel.Admin)
            : state.FindUser(source.Owner) is { } user ? UserAccessResolver.Resolve(state, user)
            : new Caller(source.Owner, AccessLevel.Self);
        var access = owner.GetAccessLevel(source.Stack);
        if (access < AccessLevel.Write)
            return null;
        return new Caller("git", AccessLevel.Write)
        {
            Stack = source.Stack,
            IsRepository = true,
            AllowRules =
            [
                .. owner.AllowRules,
                .. access >= AccessLevel.Operate ? source.Settings.AllowRules ?? [] : [],
            ],
        };
    }

    /// <summary>As with registries, a host needs a rule unless it is a public one, or a stack follows it already.</summary>
    public static StackChangeOutcome.Forbidden? CheckHost(Snapshot state, Caller caller, GitUrl url) =>
        PublicHosts.Contains(url.Authority)
        || (
            !url.IsLoopback
            && state.GetAll<GitSource>().Any(source => GitUrl.TryParse(source.Settings.Url)?.Authority == url.Authority)
        )
            ? null
            : caller.CheckHostAccess([
                Privilege.Create(
                    $"requests from the managers to {url.Authority}, a git server that no stack follows yet",
                    PrivilegeField.GitHost,
                    url.Authority
                ),
            ]);
}
