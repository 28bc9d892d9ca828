namespace Gantry.Model.Api;

/// <summary>A stored registry login, without its password.</summary>
public sealed record RegistryItem(string Host, string Username, DateTimeOffset UpdatedAt);

/// <summary>Body of <c>PUT /v1/registries/{host}</c>. The login is tested before it is stored.</summary>
public sealed record RegistryLoginRequest(string Username, string Password)
{
    public override string ToString() => $"login of {Username}";
}
