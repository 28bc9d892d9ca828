using System.Security.Cryptography;
using System.Text;
using Gantry.Model.Ids;
using Gantry.Model.Users;

namespace Gantry.Cli.Client;

/// <summary>Recognizes the CA of the cluster that has created a token. See decision 0083.</summary>
internal sealed class TokenTrust(EncodedCredential token, ClusterLocator locator)
{
    public CredentialId TokenId => token.Id;

    /// <summary>The CA that was accepted, in PEM format; null before that.</summary>
    public string? Authority { get; private set; }

    /// <returns>Null for a token that does not locate its cluster.</returns>
    public static TokenTrust? FromToken(string? text) =>
        text is not null
        && EncodedCredential.TryParse(text, out var token)
        && ClusterLocator.FromToken(text) is { } locator
            ? new TokenTrust(token, locator)
            : null;

    /// <summary>Accepts the CA of the token's fingerprint, or a later one for which the server has vouched with the token.</summary>
    public bool TryAccept(PresentedAuthority presented)
    {
        var proof = ClusterLocator.ComputeProof(token.ComputeSecretHash(), presented.Fingerprint);
        var isVouchedFor = CryptographicOperations.FixedTimeEquals(
            Encoding.ASCII.GetBytes(proof),
            Encoding.ASCII.GetBytes(presented.Proof ?? "")
        );
        if (presented.Fingerprint != locator.Fingerprint && !isVouchedFor)
            return false;
        Authority = presented.Pem;
        return true;
    }
}
