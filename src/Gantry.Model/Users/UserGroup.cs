using System.Collections.ObjectModel;

namespace Gantry.Model.Users;

/// <summary>Users who have the same roles.</summary>
public sealed record UserGroup(string Name, IReadOnlyList<RoleGrant> Roles, DateTimeOffset CreatedAt)
{
    /// <summary>
    /// The privileges that the group's members may deploy without the role operator, each a
    /// <see cref="Services.Privilege.Rule"/>.
    /// </summary>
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

    /// <summary>Values of the groups claim that make a user a member at single sign-on. Empty: the name of the group.</summary>
    public IReadOnlyList<string> SsoGroups
    {
        get;
        init => field = value ?? [];
    } = [];
}
