using Gantry.Model.Users;

namespace Gantry.Model.Api;

public sealed record UserGroupItem(string Name, IReadOnlyList<RoleGrant> Roles, IReadOnlyList<string> Users, DateTimeOffset CreatedAt)
{
    /// <inheritdoc cref="UserGroup.AllowRules"/>
    public IReadOnlyList<string> AllowRules { get; init => field = value ?? []; } = [];
}
