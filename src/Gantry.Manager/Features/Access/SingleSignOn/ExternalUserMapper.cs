using System.Security.Claims;
using System.Text.Json.Nodes;
using Gantry.Manager.Features.Access.Users;
using Gantry.Model.Users;
using Gantry.Store;
using Microsoft.IdentityModel.JsonWebTokens;

namespace Gantry.Manager.Features.Access.SingleSignOn;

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
        var values = ReadGroups(settings, claims);
        List<string> groups =
        [
            .. state
                .UserGroups.Where(group => group.SsoGroups.DefaultIfEmpty(group.Name).Any(values.Contains))
                .Select(group => group.Name)
                .Order(StringComparer.Ordinal),
        ];
        if (state.Users.FirstOrDefault(user => user.ExternalId == id) is { } known)
            return (known.Groups.SequenceEqual(groups) ? known : known with { Groups = groups }, null);
        // Some providers let users set any address, and do not say whether they have verified it.
        if (
            IsVerified(claims) is true
            && state.FindUser(claims.FindFirst("email")?.Value ?? "") is { IsInvited: true } invited
        )
            return (invited with { ExternalId = id, Groups = groups, IsInvited = false }, null);

        var name = claims.FindFirst(settings.UserClaim)?.Value ?? "";
        return FindProblem(state, settings, claims, name) is { } problem
            ? (null, problem)
            : (new User(name, [], now) { ExternalId = id, Groups = groups }, null);
    }

    /// <summary>Returns the values of the groups claim. Its name may be a path, such as <c>realm_access.roles</c>.</summary>
    public static List<string> ReadGroups(OidcSettings settings, ClaimsPrincipal claims)
    {
        var path = settings.GroupsClaim.Split('.');
        var nested =
            from claim in claims.FindAll(path[0])
            where path.Length > 1 && claim.ValueType == JsonClaimValueTypes.Json
            let found = path[1..].Aggregate(JsonNode.Parse(claim.Value), (node, key) => (node as JsonObject)?[key])
            from value in found is JsonArray array ? array.OfType<JsonValue>() : new[] { found }.OfType<JsonValue>()
            select $"{value}";
        return [.. claims.FindAll(settings.GroupsClaim).Select(claim => claim.Value).Union(nested)];
    }

    private static bool? IsVerified(ClaimsPrincipal claims) =>
        bool.TryParse(claims.FindFirst(OidcLogin.EmailVerifiedClaim)?.Value, out var isVerified) ? isVerified : null;

    private static string? FindProblem(Snapshot state, OidcSettings settings, ClaimsPrincipal claims, string name)
    {
        if (!UserOperations.IsValidName(name))
            return $"The claim '{settings.UserClaim}' is '{name}', which is not a valid user name. Check --oidc-user-claim and --oidc-scopes.";
        if (state.FindUser(name) is { IsInvited: true })
            return $"{name} is invited, but the identity provider does not confirm that address with the claim email_verified.";
        if (settings.UserClaim == "email" && IsVerified(claims) is false)
            return $"The identity provider has not verified the address {name}. Verify it there, or start the managers with --oidc-user-claim preferred_username.";
        return state.FindUser(name) is null
            ? null
            : $"Another user already has the name {name}. An administrator must remove that user first.";
    }
}
