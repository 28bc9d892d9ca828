using System.Collections.ObjectModel;
using Gantry.Model.Users;

namespace Gantry.Model.Api;

/// <summary>A user group with its roles and members.</summary>
public sealed record UserGroupItem(
    string Name,
    IReadOnlyList<RoleGrant> Roles,
    IReadOnlyList<string> Users,
    DateTimeOffset CreatedAt
)
{
    /// <inheritdoc cref="UserGroup.AllowRules"/>
    public IReadOnlyList<string> AllowRules
    {
        get;
        init => field = value ?? [];
    } = [];

    public IReadOnlyDictionary<string, string> Labels
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, string>.Empty;
    } = ReadOnlyDictionary<string, string>.Empty;

    /// <inheritdoc cref="UserGroup.SsoGroups"/>
    public IReadOnlyList<string> SsoGroups
    {
        get;
        init => field = value ?? [];
    } = [];
}
