using System.CommandLine;
using Gantry.Cli.Commands;
using Gantry.Cli.Output;
using Gantry.Manager.Features.Access.SingleSignOn;
using Gantry.Model.Users;

namespace Gantry.Commands;

/// <summary>The options of a manager for single sign-on.</summary>
internal sealed class OidcOptions
{
    private readonly Option<string?> _issuer = TextOption.Create(
        "--oidc-issuer",
        "Let users log in through this OpenID Connect provider",
        "URL"
    );
    private readonly Option<string?> _client = TextOption.Create(
        "--oidc-client-id",
        "ID of Gantry's client at the provider",
        "ID"
    );
    private readonly Option<string?> _secret = TextOption.Create(
        "--oidc-client-secret-file",
        "File with the secret of that client (default: a public client)",
        "FILE"
    );
    private readonly Option<string?> _scopes = TextOption.Create(
        "--oidc-scopes",
        "Scopes to request besides openid, separated by commas (default email,profile)",
        "SCOPES"
    );
    private readonly Option<string?> _user = TextOption.Create(
        "--oidc-user-claim",
        "Claim with the name of a new user (default email)",
        "CLAIM"
    );
    private readonly Option<string?> _groups = TextOption.Create(
        "--oidc-groups-claim",
        "Claim with the user's groups, or a path such as realm_access.roles (default groups)",
        "CLAIM"
    );

    public Option<string?>[] All => [_issuer, _client, _secret, _scopes, _user, _groups];

    /// <returns>Null if single sign-on is off.</returns>
    /// <exception cref="CliException">An option is invalid.</exception>
    public OidcSettings? Read(LayeredConfiguration configuration)
    {
        if (All.All(option => configuration.FindValue(option) is null))
            return null;
        if (configuration.FindValue(_issuer) is not { } issuer || configuration.FindValue(_client) is not { } client)
            throw CliException.CreateUsageError("Single sign-on needs both --oidc-issuer and --oidc-client-id.");
        if (!TrustRule.IsIssuer(issuer))
            throw CliException.CreateUsageError($"--oidc-issuer '{issuer}' is not an HTTPS URL.");
        return new OidcSettings(
            issuer,
            client,
            configuration.FindValue(_secret) is { } file ? ServerOptionsParser.ReadFirstLine(_secret.Name, file) : null,
            configuration
                .GetValue(_scopes, "email,profile")
                .Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries),
            configuration.GetValue(_user, "email"),
            configuration.GetValue(_groups, "groups")
        );
    }
}
