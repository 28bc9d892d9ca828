using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Gantry.Store;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Transport;

/// <summary>Writes server-sent events.</summary>
internal sealed class ServerSentEventWriter(HttpResponse response)
{
    /// <summary>The type of the event that is being written, by which it is masked.</summary>
    public JsonTypeInfo? DataType { get; private set; }

    public void Begin()
    {
        response.HttpContext.Features.Set(this);
        response.ContentType = "text/event-stream";
        response.Headers.CacheControl = "no-store";

        // Buffering proxies would delay the stream.
        response.Headers["X-Accel-Buffering"] = "no";
    }

    public Task SendListAsync<T>(ClusterRevision revision, T list, JsonTypeInfo<T> type, CancellationToken ct) =>
        SendAsync("list", revision, list, type, ct);

    /// <summary>
    /// Sends several changes. Only the last one carries the revision, so that a client disconnected earlier receives
    /// all of them again.
    /// </summary>
    public async Task SendChangesAsync<T>(
        ClusterRevision revision,
        IReadOnlyList<T> changes,
        JsonTypeInfo<T> type,
        CancellationToken ct
    )
    {
        for (var i = 0; i < changes.Count; i++)
            await SendAsync("change", i == changes.Count - 1 ? revision : null, changes[i], type, ct);
    }

    /// <summary>
    /// Keeps the connection alive, and tells the client the current revision even if nothing relevant changed.
    /// </summary>
    public async Task SendKeepAliveAsync(ClusterRevision revision, CancellationToken ct)
    {
        await response.WriteAsync($": alive\nid: {revision}\n\n", ct);
        await FlushAsync(ct);
    }

    public Task FlushAsync(CancellationToken ct) => response.Body.FlushAsync(ct);

    private async Task SendAsync<T>(
        string name,
        ClusterRevision? upTo,
        T data,
        JsonTypeInfo<T> type,
        CancellationToken ct
    )
    {
        DataType = type;
        await response.WriteAsync(upTo is { } id ? $"event: {name}\nid: {id}\ndata: " : $"event: {name}\ndata: ", ct);
        await response.Body.WriteAsync(JsonSerializer.SerializeToUtf8Bytes(data, type), ct);
        await response.WriteAsync("\n\n", ct);
    }
}
