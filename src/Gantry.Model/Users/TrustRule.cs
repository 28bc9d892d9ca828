namespace Gantry.Model.Users;

/// <summary>Lets JWTs of an OpenID Connect issuer, such as a CI system, act as a user.</summary>
/// <param name="Issuer">The claim <c>iss</c>, exactly.</param>
/// <param name="Claims">All must match. A value that ends with <c>*</c> is a prefix.</param>
public sealed record TrustRule(string Issuer, string Audience, IReadOnlyDictionary<string, string> Claims)
{
    /// <summary>Whether a URL is safe for an issuer: plain HTTP only on this machine.</summary>
    public static bool IsIssuer(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var uri)
        && (uri.Scheme == Uri.UriSchemeHttps || (uri.Scheme == Uri.UriSchemeHttp && uri.IsLoopback));

    /// <returns>Null if the rule is valid.</returns>
    public string? Validate() =>
        !IsIssuer(Issuer) ? $"The issuer '{Issuer}' is not an HTTPS URL."
        : Audience.Length == 0 ? "A trust rule needs an audience."
        : Claims.Values.All(value => value is "" or "*")
            ? "A trust rule needs a claim that identifies your project: other people can get tokens of the same issuer."
        : null;

    public override string ToString() =>
        $"{Issuer} for {Audience} with {string.Join(", ", Claims.Select(c => $"{c.Key}={c.Value}"))}";
}
