namespace Gantry.Model.Users;

/// <summary>
/// The account that a credential belongs to, as it was when the credential was created. The times are only compared for equality.
/// </summary>
/// <param name="CreatedAt">Tells the user from earlier and later ones of the same name.</param>
/// <param name="PasswordChangedAt">See <see cref="User.PasswordChangedAt"/>.</param>
/// <param name="RolesChangedAt">See <see cref="User.RolesChangedAt"/>.</param>
public sealed record CredentialParent(
    DateTimeOffset CreatedAt,
    DateTimeOffset? PasswordChangedAt = null,
    DateTimeOffset? RolesChangedAt = null
)
{
    public static CredentialParent FromUser(User user) =>
        new(user.CreatedAt, user.PasswordChangedAt, user.RolesChangedAt);
}
