namespace Gantry.Manager.Features.Access.SingleSignOn;

/// <summary>The identity provider through which users log in.</summary>
/// <param name="ClientSecret">Null for a public client.</param>
internal sealed record OidcSettings(
    string Issuer,
    string ClientId,
    string? ClientSecret,
    IReadOnlyList<string> Scopes,
    string UserClaim,
    string GroupsClaim
);
