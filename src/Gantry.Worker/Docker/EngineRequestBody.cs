using System.Net.Http.Headers;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Gantry.Worker.Docker;

/// <summary>The body of a call (JSON or a stream) and its registry login.</summary>
internal sealed record EngineRequestBody(HttpContent? Content, string? RegistryAuth = null)
{
    private static readonly MediaTypeHeaderValue Json = new("application/json");

    // Bytes with a known length instead of streamed content: one write, and no chunked encoding for engines behind
    // proxies.
    public static EngineRequestBody From<T>(T value, JsonTypeInfo<T> type) =>
        new(
            new ByteArrayContent(JsonSerializer.SerializeToUtf8Bytes(value, type)) { Headers = { ContentType = Json } }
        );

    /// <param name="tar">Sent while it is read; the caller must not dispose it before the call ends.</param>
    public static EngineRequestBody FromTar(Stream tar) =>
        new(new StreamContent(tar) { Headers = { ContentType = new MediaTypeHeaderValue("application/x-tar") } });

    /// <returns>Null if there is no login to send.</returns>
    public static EngineRequestBody? FromLogin(EngineRegistryAuth? login) =>
        login is null ? null : new EngineRequestBody(Content: null, login.ToHeader());
}
