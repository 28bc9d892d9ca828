using System.Text.Json.Serialization;
using Gantry.Model.Users;

namespace Gantry.Model.Api;

/// <summary>Body of <c>PUT /v1/groups/{group}</c>.</summary>
/// <param name="AllowRules">Replace those that the group has. Null: none.</param>
public sealed record PutUserGroupRequest(IReadOnlyList<RoleGrant> Roles, IReadOnlyList<string>? AllowRules = null)
{
    /// <summary>Replace the labels. Null keeps them.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, string>? Labels { get; init; }

    /// <summary>Replace the values of the groups claim that make a user a member. Null keeps them.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? SsoGroups { get; init; }
}
