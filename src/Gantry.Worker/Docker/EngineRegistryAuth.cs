using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Gantry.Worker.Docker;

/// <summary>Credentials for a registry, kept only for the duration of the call. Never printed.</summary>
/// <param name="Server">Host (and port) of the registry.</param>
/// <param name="IdentityToken">Replaces user name and password if the registry issued one.</param>
internal sealed record EngineRegistryAuth(
    [property: JsonPropertyName("serveraddress")] string Server,
    [property: JsonPropertyName("username")] string? UserName,
    [property: JsonPropertyName("password")] string? Password,
    [property: JsonPropertyName("identitytoken")] string? IdentityToken = null
)
{
    public static EngineRegistryAuth FromLogin(Model.Stacks.RegistryLogin login) =>
        new(login.Host, login.Username, login.Password, login.IdentityToken);

    // A record prints all its members, so the password would sooner or later end up in logs or exception texts.
    public override string ToString() => $"login of {UserName ?? "token"} at {Server}";

    /// <summary>
    /// The <c>X-Registry-Auth</c> header: JSON in URL-safe base64 with padding, as the engine requires.
    /// </summary>
    public string ToHeader() =>
        Convert
            .ToBase64String(
                Encoding.UTF8.GetBytes(JsonSerializer.Serialize(this, DockerJsonContext.Default.EngineRegistryAuth))
            )
            .Replace('+', '-')
            .Replace('/', '_');
}
