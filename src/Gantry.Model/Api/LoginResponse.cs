namespace Gantry.Model.Api;

/// <param name="Text">The token; null when a cookie was set.</param>
public sealed record LoginResponse(UserCredentialItem Credential, string? Text);
