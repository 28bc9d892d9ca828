using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization;

namespace Gantry.Model.Users;

/// <summary>A role in the whole cluster, or in one stack. Written <c>deployer</c> or <c>deployer:shop</c>.</summary>
/// <param name="Stack">Null: the whole cluster.</param>
[JsonConverter(typeof(RoleGrantConverter))]
public sealed record RoleGrant(Role Role, string? Stack = null)
{
    public static bool TryParse(string text, [NotNullWhen(true)] out RoleGrant? grant)
    {
        grant = null;
        var parts = text.Split(':', 2);
        if (
            !Enum.TryParse<Role>(parts[0], ignoreCase: true, out var role)
            || role is < Role.Viewer or > Role.Admin
            || char.IsAsciiDigit(parts[0][0])
            || parts is [_, ""]
        )
            return false;
        grant = new RoleGrant(role, parts.Length == 2 ? parts[1] : null);
        return true;
    }

    public override string ToString() => Stack is null ? FormatRole(Role) : $"{FormatRole(Role)}:{Stack}";

    public static string FormatRole(Role role) =>
        role switch
        {
            Role.Viewer => "viewer",
            Role.Deployer => "deployer",
            Role.Operator => "operator",
            Role.Admin => "admin",
            Role.Unrecognized or _ => "unknown",
        };
}
