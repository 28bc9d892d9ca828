namespace Gantry.Model.Api;

/// <summary>The credential created by a successful login.</summary>
/// <param name="Text">The token; null when a cookie was set.</param>
public sealed record LoginResponse(UserCredentialItem Credential, string? Text);
