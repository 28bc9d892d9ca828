using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Gantry.Cli.Client;

/// <summary>An HTTP request to the control API.</summary>
/// <param name="Path">The absolute, escaped path, including the query.</param>
internal sealed record ApiRequest(string Method, string Path, byte[]? Body = null)
{
    /// <summary>Additional headers; null for none.</summary>
    public IReadOnlyList<(string Name, string Value)>? Headers { get; init; }

    /// <summary>Whether the call changes nothing and can be retried safely.</summary>
    public bool OnlyReads => Method == "GET" || Path.Contains("dryRun=true", StringComparison.Ordinal);

    /// <summary>Whether the call opens a WebSocket. It has no idempotency key, and may start a command.</summary>
    public bool IsUpgrade => Headers?.Any(h => h.Name == "Upgrade") == true;

    public static ApiRequest Get(string path) => new("GET", path);

    public static ApiRequest Post(string path) => new("POST", path, []);

    public static ApiRequest Post<T>(string path, T body, JsonTypeInfo<T> type) =>
        new("POST", path, JsonSerializer.SerializeToUtf8Bytes(body, type));

    public static ApiRequest Put<T>(string path, T body, JsonTypeInfo<T> type) =>
        new("PUT", path, JsonSerializer.SerializeToUtf8Bytes(body, type));

    public static ApiRequest Delete(string path) => new("DELETE", path);

    /// <summary>
    /// Returns a PUT that fails if the object exists already or, for false, if it does not exist yet.
    /// </summary>
    public ApiRequest Expect(bool isNew) =>
        this with
        {
            Headers = [.. Headers ?? [], (isNew ? "If-None-Match" : "If-Match", "*")],
        };
}
