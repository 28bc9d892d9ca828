using System.Runtime.CompilerServices;
using System.Text.Json.Serialization.Metadata;
using Gantry.Client;
using Gantry.Model.Api;
using Microsoft.AspNetCore.Components.WebAssembly.Http;

namespace Gantry.Web.Client;

/// <summary>The API client of a page. It parses long responses in slices, and sets the page's clock by the server's.</summary>
public sealed class GantryApiClient(HttpClient http, BrowserTimeProvider time) : GantryClient(http, time), IDisposable
{
    private const int LongListItems = 1000;
    private readonly BrowserTimeProvider _time = time;
    private CancellationTokenSource _readsCts = new();

    /// <summary>Cancelled by <see cref="AbortReads"/>. For streams, which outlive their response's headers.</summary>
    public CancellationToken ReadsAborted => _readsCts.Token;

    /// <summary>Ends the requests that wait for a silent server. Changes go on, because they may have arrived.</summary>
    public void AbortReads()
    {
        using var old = _readsCts;
        _readsCts = new();
        old.Cancel();
    }

    public void Dispose() => _readsCts.Dispose();

    /// <summary>Sends a change.</summary>
    /// <exception cref="ApiException">The server has refused the request, or does not respond.</exception>
    public async Task<ActionResult> ChangeAsync(ApiRequest request)
    {
        try
        {
            using var response = await SendWithRetriesAsync(
                request,
                HttpCompletionOption.ResponseContentRead,
                CancellationToken.None
            );
            var paths = response.Headers.TryGetValues(ChangeProgress.Header, out var values)
                ? string.Join(',', values)
                : "";
            return new(
                await response.Content.ReadAsByteArrayAsync(),
                paths.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            );
        }
        catch (ApiException ex) when (ex.Code == FailoverProtocol.AlreadyApplied)
        {
            return new([], []);
        }
    }

    /// <inheritdoc cref="ChangeAsync" path="/exception"/>
    public async Task<byte[]> ReadBytesAsync(ApiRequest request, CancellationToken ct)
    {
        using var response = await SendWithRetriesAsync(request, HttpCompletionOption.ResponseContentRead, ct);
        return await response.Content.ReadAsByteArrayAsync(ct);
    }

    /// <summary>Reads once, for a button that changes nothing.</summary>
    /// <returns>Either the response or why there is none.</returns>
    public async Task<(T? Value, ApiException? Refusal)> TryCallAsync<T>(ApiRequest<T> request)
        where T : class
    {
        try
        {
            return (await CallAsync(request), null);
        }
        catch (ApiException ex)
        {
            return (null, ex);
        }
    }

    public Task<T> ParseAsync<T>(byte[] json, CancellationToken ct) => DeserializeAsync<T>(json, ct);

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
        var response = await TransmitUnlessAbortedAsync(message, completion, ct);
        if (response.Headers.Date is { } date)
            _time.Synchronize(date, sent);
        return response;
    }

    private async Task<HttpResponseMessage> TransmitUnlessAbortedAsync(
        HttpRequestMessage message,
        HttpCompletionOption completion,
        CancellationToken ct
    )
    {
        var isChange = message.Headers.Contains(FailoverProtocol.IdempotencyKeyHeader);
        if (isChange || completion == HttpCompletionOption.ResponseHeadersRead)
            return await base.TransmitAsync(message, completion, ct);

        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(ct, ReadsAborted);
        try
        {
            return await base.TransmitAsync(message, completion, linkedCts.Token);
        }
        catch (OperationCanceledException ex) when (!ct.IsCancellationRequested)
        {
            throw new HttpRequestException("The server is silent.", ex);
        }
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
