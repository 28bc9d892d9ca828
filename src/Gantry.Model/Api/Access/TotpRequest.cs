using System.Security.Cryptography;

namespace Gantry.Model.Api;

/// <summary>Body of <c>POST /v1/me/totp</c>, which turns one-time passwords (RFC 6238) on or off.</summary>
/// <param name="Otp">The current one-time password, which shows that the authenticator has the secret.</param>
/// <param name="Secret">32 characters of base32 to turn them on; null to turn them off.</param>
public sealed record TotpRequest(string Password, string Otp, string? Secret = null)
{
    private const string Base32 = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";
    private const int SecretLength = 32;

    public static string CreateSecret() => RandomNumberGenerator.GetString(Base32, SecretLength);

    public static bool IsSecret(string text) => text.Length == SecretLength && text.All(Base32.Contains);
}
