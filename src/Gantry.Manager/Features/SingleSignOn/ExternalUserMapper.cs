using System.Security.Claims;
using Gantry.Manager.Features.Users;
using Gantry.Manager.State;
using Gantry.Model.Users;

namespace Gantry.Manager.Features.SingleSignOn;

/// <summary>Finds or creates the user for the claims of an identity provider. Pure.</summary>
internal static class ExternalUserMapper
{
    /// <returns>The user with their current groups, or why there is none.</returns>
    public static (User? User, string? Problem) Map(
        Snapshot state,
        OidcSettings settings,
        ClaimsPrincipal claims,
        DateTimeOffset now
    )
    {
        // Names can be changed and reused at the provider, subjects cannot.
        var id = $"{settings.Issuer} {claims.FindFirst("sub")?.Value}";
        List<string> groups =
        [
            .. claims
                .FindAll(settings.GroupsClaim)
                .Select(claim => claim.Value)
                .Where(group => state.FindUserGroup(group) is not null)
                .Distinct()
                .Order(StringComparer.Ordinal),
        ];
        if (state.Users.FirstOrDefault(user => user.ExternalId == id) is { } known)
            return (known.Groups.SequenceEqual(groups) ? known : known with { Groups = groups }, null);
        var name = claims.FindFirst(settings.UserClaim)?.Value ?? "";
        return FindProblem(state, settings, claims, name) is { } problem
            ? (null, problem)
            : (new User(name, [], now) { ExternalId = id, Groups = groups }, null);
    }

    private static string? FindProblem(Snapshot state, OidcSettings settings, ClaimsPrincipal claims, string name)
    {
        if (!UserOperations.IsValidName(name))
            return $"The claim '{settings.UserClaim}' is '{name}', which is not a valid user name. Check --oidc-user-claim and --oidc-scopes.";
        if (
            settings.UserClaim == "email"
            && bool.TryParse(claims.FindFirst(OidcLogin.EmailVerifiedClaim)?.Value, out var isVerified)
            && !isVerified
        )
            return $"The identity provider has not verified the address {name}.";
        return state.FindUser(name) is null
            ? null
            : $"Another user already has the name {name}. An administrator must remove that user first.";
    }
}
