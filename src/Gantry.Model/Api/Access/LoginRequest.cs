using System.Text.Json.Serialization;

namespace Gantry.Model.Api;

/// <summary>Body of <c>POST /v1/login</c>.</summary>
/// <param name="Code">For the very first user, who becomes an administrator: as <c>gantry ui</c> prints it.</param>
/// <param name="Browser">Whether to answer with a cookie instead of a token.</param>
/// <param name="Name">What the token is for, for example the machine's name.</param>
public sealed record LoginRequest(
    string User,
    string Password,
    string? Code = null,
    bool Browser = false,
    string? Name = null
)
{
    /// <summary>A header of status 401 while the cluster has no user: logging in needs <see cref="Code"/>.</summary>
    public const string FirstUserHeader = "Gantry-First-User";

    /// <summary>The problem code of a login that has the right password, and needs <see cref="Otp"/> too.</summary>
    public const string OtpRequired = "otp_required";

    /// <summary>The six digits of an authenticator app, if the user has set one up.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string? Otp { get; init; }
}
