using System.Text.Json.Serialization;

namespace Gantry.Model.Api;

/// <summary>The JSON types of one-time passwords and single sign-on, with the same options as <see cref="ApiJsonContext"/>.</summary>
[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata,
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true
)]
[JsonSerializable(typeof(LoginMethods))]
[JsonSerializable(typeof(SsoTokenRequest))]
[JsonSerializable(typeof(TotpRequest))]
public sealed partial class LoginJsonContext : JsonSerializerContext;
