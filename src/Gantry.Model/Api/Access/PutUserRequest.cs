using System.Text.Json.Serialization;
using Gantry.Model.Users;

namespace Gantry.Model.Api;

/// <summary>Body of <c>PUT /v1/users/{user}</c>. Null leaves a value of an existing user unchanged.</summary>
/// <param name="Roles">A new user needs one here or in a group.</param>
/// <param name="Password">At least 10 characters.</param>
/// <param name="AllowAdd">Allow rules to add, such as <c>cap_add=NET_ADMIN</c>.</param>
/// <param name="AllowRemove">Allow rules to remove; the user must have them.</param>
public sealed record PutUserRequest(
    IReadOnlyList<RoleGrant>? Roles = null,
    IReadOnlyList<string>? Groups = null,
    string? Password = null,
    IReadOnlyList<string>? AllowAdd = null,
    IReadOnlyList<string>? AllowRemove = null
)
{
    /// <summary>Lets a user who has lost their authenticator log in with the password alone.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool RemoveTotp { get; init; }

    /// <summary>Replace the trust rules of the user.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public IReadOnlyList<TrustRule>? TrustRules { get; init; }

    /// <summary>Trust rules to add to those that the user has.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public IReadOnlyList<TrustRule>? TrustAdd { get; init; }

    /// <summary>Replace the labels. Null keeps them.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, string>? Labels { get; init; }

    /// <summary>Lets the first single sign-on with the name as its verified email address become this user.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Invite { get; init; }

    /// <summary>Roles to add to those that the user has.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<RoleGrant>? RolesAdd { get; init; }

    /// <summary>Adds the allow rules that it takes to deploy the stacks of the roles in this request as they are now.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AllowsCurrentUse { get; init; }
}
