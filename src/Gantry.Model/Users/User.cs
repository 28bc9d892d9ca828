using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Users;

/// <summary>Somebody who may use the cluster.</summary>
/// <param name="Roles">In addition to those of their groups.</param>
public sealed record User(string Name, IReadOnlyList<RoleGrant> Roles, DateTimeOffset CreatedAt)
{
    public IReadOnlyList<string> Groups { get; init => field = value ?? []; } = [];

    /// <summary>What they may deploy without the role operator, each a <see cref="Services.Privilege.Rule"/>. In addition to those of their groups.</summary>
    public IReadOnlyList<string> AllowRules { get; init => field = value ?? []; } = [];

    /// <summary>As <c>PasswordHash</c> writes it. Null: no login by password.</summary>
    public string? PasswordHash { get; init; }
}

/// <summary>Users who have the same roles.</summary>
public sealed record UserGroup(string Name, IReadOnlyList<RoleGrant> Roles, DateTimeOffset CreatedAt)
{
    /// <summary>What its members may deploy without the role operator, each a <see cref="Services.Privilege.Rule"/>.</summary>
    public IReadOnlyList<string> AllowRules { get; init => field = value ?? []; } = [];
}

/// <summary>What somebody may do. Each role includes those before it.</summary>
[JsonConverter(typeof(TolerantEnumConverter<Role>))]
public enum Role
{
    Unrecognized,

    /// <summary>See everything except secret values.</summary>
    Viewer,

    /// <summary>Change stacks, services, jobs and secrets, and run commands in containers.</summary>
    Deployer,

    /// <summary>Deploy containers with access to their node, and manage nodes and volumes.</summary>
    Operator,

    /// <summary>Manage users, credentials and settings of the cluster.</summary>
    Admin,
}

/// <summary>A role in the whole cluster, or in one stack. Written <c>deployer</c> or <c>deployer:shop</c>.</summary>
/// <param name="Stack">Null: the whole cluster.</param>
[JsonConverter(typeof(RoleGrantConverter))]
public sealed record RoleGrant(Role Role, string? Stack = null)
{
    public static bool TryParse(string text, [NotNullWhen(true)] out RoleGrant? grant)
    {
        grant = null;
        var parts = text.Split(':', 2);
        if (!Enum.TryParse<Role>(parts[0], ignoreCase: true, out var role) || role is < Role.Viewer or > Role.Admin || char.IsAsciiDigit(parts[0][0]) || parts is [_, ""])
            return false;
        grant = new RoleGrant(role, parts.Length == 2 ? parts[1] : null);
        return true;
    }

    public override string ToString() => Stack is null ? NameOf(Role) : $"{NameOf(Role)}:{Stack}";

    public static string NameOf(Role role) => role switch
    {
        Role.Viewer => "viewer",
        Role.Deployer => "deployer",
        Role.Operator => "operator",
        Role.Admin => "admin",
        Role.Unrecognized or _ => "unknown",
    };
}

/// <summary>Writes a grant as text. One of a newer version is read as a role that allows nothing.</summary>
public sealed class RoleGrantConverter : JsonConverter<RoleGrant>
{
    public override RoleGrant Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        RoleGrant.TryParse(reader.GetString() ?? "", out var grant) ? grant : new RoleGrant(Role.Unrecognized);

    public override void Write(Utf8JsonWriter writer, RoleGrant value, JsonSerializerOptions options) => writer.WriteStringValue($"{value}");
}
