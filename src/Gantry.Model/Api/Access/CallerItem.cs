using System.Text.Json.Serialization;
using Gantry.Model.Users;

namespace Gantry.Model.Api;

/// <summary>Who sent the request, and what they may do.</summary>
/// <param name="Role">In the whole cluster. Null: nothing.</param>
/// <param name="Stacks">Further roles in single stacks.</param>
public sealed record CallerItem(string Name, Role? Role, IReadOnlyDictionary<string, Role> Stacks)
{
    /// <summary>Whether the user's logins need a one-time password.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasTotp { get; init; }
}
