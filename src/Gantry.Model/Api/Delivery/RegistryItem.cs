using System.Collections.ObjectModel;
using System.Text.Json.Serialization;

namespace Gantry.Model.Api;

/// <summary>A stored registry login, without its password.</summary>
/// <param name="Host">The registry. For the login of one stack, it is <c>STACK@HOST</c>.</param>
public sealed record RegistryItem(string Host, string Username, DateTimeOffset UpdatedAt)
{
    public IReadOnlyDictionary<string, string> Labels
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, string>.Empty;
    } = ReadOnlyDictionary<string, string>.Empty;
}

/// <summary>Body of <c>PUT /v1/registries/{host}</c>. The login is tested before it is stored.</summary>
public sealed record RegistryLoginRequest(string Username, string Password)
{
    /// <summary>Replace the labels. Null keeps them.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, string>? Labels { get; init; }

    public override string ToString() => $"login of {Username}";
}
