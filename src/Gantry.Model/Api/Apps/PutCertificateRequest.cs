using System.Text.Json.Serialization;

namespace Gantry.Model.Api;

/// <summary>Body of <c>PUT /v1/certificates/{name}</c>.</summary>
/// <param name="Chain">The certificate first, then its intermediates, PEM.</param>
/// <param name="Key">The private key, unencrypted, PEM.</param>
public sealed record PutCertificateRequest(string Chain, string Key)
{
    /// <summary>Replace the labels. Null keeps them.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, string>? Labels { get; init; }
}
