namespace Gantry.Model.Api;

/// <summary>Body of <c>POST /v1/me/password</c>.</summary>
/// <param name="New">At least 10 characters.</param>
public sealed record ChangePasswordRequest(string Current, string New);
