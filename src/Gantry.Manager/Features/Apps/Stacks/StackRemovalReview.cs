using Gantry.Manager.Changes;
using Gantry.Model.Api;
using Gantry.Model.Sources;
using Gantry.Model.Users;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>Says what the removal of a stack deletes beside its services, and what the next stack of that name inherits. Pure.</summary>
internal static class StackRemovalReview
{
    public static ChangeReview Create(TriedChange tried, string name, Caller caller)
    {
        var state = tried.Before;
        var keepsData = !tried.After.FindStack(name)!.RemovesVolumes;
        List<string> kept = [.. keepsData ? ListData(state, name) : [], .. ListAccess(state, name, caller)];
        return ChangeReview.Destructive(
            name,
            $"Stack {name} is removed with its files and its history.",
            state.FindByName<GitSource>(name) is { } source ? $"It no longer follows {source.Settings.Url}." : null,
            kept is [] ? null : $"These stay, and the next stack named {name} gets them: {string.Join("; ", kept)}."
        );
    }

    private static IEnumerable<string> ListData(Snapshot state, string name)
    {
        if (
            state.GetVolumes(name).Where(volume => volume.Nodes.Count > 0).Select(volume => volume.Name).ToList()
            is [_, ..] volumes
        )
            yield return $"the data in {Wording.List(volumes)}";
        if (state.GetEnvironment(name).SealedVariables is [_, ..])
            yield return "the stored variables";
        var secrets = state
            .Secrets.Where(secret => secret.Stack == name && state.FindSecret(secret.Kind, secret.Name)!.IsStored)
            .Select(secret => secret.Name)
            .Distinct()
            .ToList();
        if (secrets.Count > 0)
            yield return $"the {Wording.Choose(secrets.Count, "secret", "secrets")} {Wording.List(secrets)}";
    }

    private static IEnumerable<string> ListAccess(Snapshot state, string name, Caller caller)
    {
        List<string> holders =
        [
            .. state.Users.Where(user => HasRole(user.Roles)).Select(user => user.Name),
            .. state.UserGroups.Where(group => HasRole(group.Roles)).Select(group => $"group {group.Name}"),
        ];
        var tokens = state.Credentials.Where(token => HasRole(token.Roles)).Select(token => token.Name).ToList();

        // Only administrators may list users and the tokens of others.
        var showsNames = caller is { Access: >= AccessLevel.Admin, Stack: null };
        if (holders.Count > 0)
            yield return showsNames ? $"the roles of {Wording.List(holders)}" : Wording.Count(holders.Count, "role");
        if (tokens.Count > 0)
            yield return showsNames
                ? $"the {Wording.Choose(tokens.Count, "token", "tokens")} {Wording.List(tokens)}"
                : Wording.Count(tokens.Count, "token");

        bool HasRole(IReadOnlyList<RoleGrant> roles) => roles.Any(role => role.Stack == name);
    }
}
