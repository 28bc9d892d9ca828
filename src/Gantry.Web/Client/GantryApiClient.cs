using System.Runtime.CompilerServices;
using System.Text.Json.Serialization.Metadata;
using Gantry.Client;
using Gantry.Model.Api;
using Microsoft.AspNetCore.Components.WebAssembly.Http;

namespace Gantry.Web.Client;

/// <summary>The API client of a page. It parses long responses in slices, and sets the page's clock by the server's.</summary>
public sealed class GantryApiClient(HttpClient http, BrowserTimeProvider time) : GantryClient(http, time)
{
    private const int LongListItems = 1000;
    private readonly BrowserTimeProvider _time = time;

    /// <summary>Yields the whole list by ID, then each change, until the connection ends.</summary>
    /// <exception cref="ApiException">The server has refused the request, or does not respond.</exception>
    public async IAsyncEnumerable<(Dictionary<string, T>? List, WatchEvent<T>? Change)> WatchAsync<T>(
        WatchableApiList<T> resource,
        [EnumeratorCancellation] CancellationToken ct
    )
        where T : class
    {
        await foreach (var (list, change) in WatchAsync(resource.Request, ct))
            yield return (list is null ? null : await IndexAsync(list.Items, resource.IdOf), change);
    }

    protected override Task<T> DeserializeAsync<T>(byte[] json, CancellationToken ct)
    {
        var isSummary =
            typeof(T) == typeof(ListResponse<ServiceSummary>) || typeof(T) == typeof(WatchEvent<ServiceSummary>);
        var type = isSummary
            ? (JsonTypeInfo<T>)WebUiJsonContext.Default.Options.GetTypeInfo(typeof(T))
            : ApiJsonContext.Get<T>();
        return new TimeSlicer(_time).DeserializeAsync(json, type, ct);
    }

    protected override async Task<HttpResponseMessage> TransmitAsync(
        HttpRequestMessage message,
        HttpCompletionOption completion,
        CancellationToken ct
    )
    {
        message.SetBrowserResponseStreamingEnabled(completion == HttpCompletionOption.ResponseHeadersRead);
        var sent = _time.GetTimestamp();
        var response = await base.TransmitAsync(message, completion, ct);
        if (response.Headers.Date is { } date)
            _time.Synchronize(date, sent);
        return response;
    }

    private async Task<Dictionary<string, T>> IndexAsync<T>(IReadOnlyList<T> items, Func<T, string> getId)
    {
        var byId = new Dictionary<string, T>(items.Count);
        await new TimeSlicer(_time).ForEachAsync(items, item => byId[getId(item)] = item);
        // Megabytes of buffers are left over. Collected later, they would stop the page while the user scrolls or types.
        if (items.Count > LongListItems)
            GC.Collect();
        return byId;
    }
}
