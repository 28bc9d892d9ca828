namespace Gantry.Model.Users;

/// <summary>A user account of the cluster.</summary>
/// <param name="Roles">The user's own roles, in addition to the roles of their groups.</param>
public sealed record User(string Name, IReadOnlyList<RoleGrant> Roles, DateTimeOffset CreatedAt)
{
    public IReadOnlyList<string> Groups
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>
    /// The privileges that the user may deploy without the role operator, each a <see cref="Services.Privilege.Rule"/>.
    /// In addition to those of their groups.
    /// </summary>
    public IReadOnlyList<string> AllowRules
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>
    /// The hash in the format of <c>PasswordHasher</c>; null if the user cannot log in with a password.
    /// </summary>
    public string? PasswordHash { get; init; }
}
