using System.IO.Pipelines;
using System.Net.Http.Json;
using System.Net.ServerSentEvents;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Gantry.Model.Api;
using Microsoft.AspNetCore.Components.WebAssembly.Http;
using static System.Net.Http.HttpCompletionOption;

namespace Gantry.Web.Client;

/// <summary>The public API, with the cookie of the page's session.</summary>
public sealed class GantryApiClient(HttpClient http, BrowserTimeProvider time)
{
    private const int LogChunk = 64 << 10;
    private const int EventChunk = 32 << 10;
    private const int LongList = 1 << 20;
    private const int MaxLeaderChanges = 10;

    private static readonly TimeSpan RetryDelayStep = TimeSpan.FromMilliseconds(100);

    /// <summary>Whether the server has reported that no user exists yet.</summary>
    public bool NeedsFirstUser { get; private set; }

    /// <exception cref="ApiException">The server refused; the message is for display.</exception>
    public async Task<T> GetAsync<T>(string path, JsonTypeInfo<T> type, CancellationToken ct = default)
    {
        using var response = await OpenAsync(path, ResponseContentRead, ct);
        var json = await response.Content.ReadAsByteArrayAsync(ct);
        return await new TimeSlicer(time).DeserializeAsync(json, type, ct);
    }

    /// <inheritdoc cref="GetAsync"/>
    /// <param name="tag">The ETag that the object must still have; null for no precondition.</param>
    public async Task<TAnswer> SendAsync<TRequest, TAnswer>(
        HttpMethod method,
        string path,
        TRequest body,
        JsonTypeInfo<TRequest> type,
        JsonTypeInfo<TAnswer> responseType,
        string? tag = null
    )
    {
        using var response = await ChangeAsync(
            method,
            path,
            JsonSerializer.Serialize(body, type),
            tag is null ? null : ("If-Match", tag)
        );
        return (await response.Content.ReadFromJsonAsync(responseType))!;
    }

    /// <inheritdoc cref="GetAsync"/>
    public async Task<TAnswer> PostAsync<TAnswer>(string path, JsonTypeInfo<TAnswer> responseType)
    {
        using var response = await ChangeAsync(HttpMethod.Post, path, json: null, condition: null);
        return (await response.Content.ReadFromJsonAsync(responseType))!;
    }

    /// <inheritdoc cref="GetAsync"/>
    public Task SendAsync<TRequest>(HttpMethod method, string path, TRequest body, JsonTypeInfo<TRequest> type) =>
        IgnoreResponseAsync(ChangeAsync(method, path, JsonSerializer.Serialize(body, type), condition: null));

    /// <summary>Creates or updates an object as requested, and never falls back to the other operation.</summary>
    /// <inheritdoc cref="GetAsync" path="/exception"/>
    public Task PutAsync<TRequest>(string path, TRequest body, JsonTypeInfo<TRequest> type, bool isNew) =>
        IgnoreResponseAsync(
            ChangeAsync(
                HttpMethod.Put,
                path,
                JsonSerializer.Serialize(body, type),
                (isNew ? "If-None-Match" : "If-Match", "*")
            )
        );

    /// <inheritdoc cref="GetAsync"/>
    public Task SendAsync(HttpMethod method, string path) =>
        IgnoreResponseAsync(ChangeAsync(method, path, json: null, condition: null));

    /// <summary>
    /// Streams container logs. Yields an empty batch when the server responds, then batches of the available lines.
    /// </summary>
    /// <param name="path">
    /// The log path of a stack, service or task, for example <c>v1/services/shop_web/logs?tail=100</c>.
    /// </param>
    /// <inheritdoc cref="GetAsync" path="/exception"/>
    public async IAsyncEnumerable<IReadOnlyList<LogLine>> ReadLogsAsync(
        string path,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        using var response = await OpenAsync(path, ResponseHeadersRead, ct);
        yield return [];
        using var reader = new StreamReader(await response.Content.ReadAsStreamAsync(ct), bufferSize: LogChunk);
        var chunk = new char[LogChunk];
        var rest = "";
        while (await reader.ReadAsync(chunk, ct) is > 0 and var count)
        {
            var text = rest + new string(chunk, 0, count);
            var end = text.LastIndexOf('\n') + 1;
            rest = text[end..];
            yield return
            [
                .. text[..end]
                    .Split('\n', StringSplitOptions.RemoveEmptyEntries)
                    .Select(l => JsonSerializer.Deserialize(l, ApiJsonContext.Default.LogLine)!),
            ];
        }
    }

    /// <summary>Yields the whole list first, then each change, until the connection ends.</summary>
    /// <inheritdoc cref="GetAsync" path="/exception"/>
    public async IAsyncEnumerable<ListUpdate<T>> WatchAsync<T>(
        WatchableApiList<T> resource,
        [EnumeratorCancellation] CancellationToken ct
    )
        where T : class
    {
        using var response = await OpenAsync(
            $"{resource.Path}{(resource.Path.Contains('?', StringComparison.Ordinal) ? '&' : '?')}watch=true",
            ResponseHeadersRead,
            ct
        );

        // The parser reads a kilobyte at a time, and each read from the browser takes milliseconds.
        await using var buffered = PipeReader
            .Create(await response.Content.ReadAsStreamAsync(ct), new StreamPipeReaderOptions(bufferSize: EventChunk))
            .AsStream();
        await foreach (
            var reported in SseParser.Create(buffered, static (_, data) => data.ToArray()).EnumerateAsync(ct)
        )
        {
            yield return reported.EventType == "list"
                ? new ListUpdate<T>(await ReadListAsync(resource, reported.Data, ct), null)
                : new ListUpdate<T>(null, JsonSerializer.Deserialize(reported.Data, resource.ChangeType()));
        }
    }

    // 5,000 tasks take a browser one to three seconds.
    private async Task<Dictionary<string, T>> ReadListAsync<T>(
        WatchableApiList<T> resource,
        byte[] json,
        CancellationToken ct
    )
        where T : class
    {
        var slicer = new TimeSlicer(time);
        var items = (await slicer.DeserializeAsync(json, resource.ListType(), ct)).Items;
        var byId = new Dictionary<string, T>(items.Count);
        await slicer.ForEachAsync(items, item => byId[resource.IdOf(item)] = item);

        // Megabytes of buffers are left over. Collected later, they would stop the page while the user scrolls or
        // types.
        if (json.Length > LongList)
            GC.Collect();
        return byId;
    }

    private static async Task IgnoreResponseAsync(Task<HttpResponseMessage> change)
    {
        try
        {
            (await change).Dispose();
        }
        catch (ApiException ex) when (ex.Code == FailoverProtocol.AlreadyApplied)
        {
            // Only the response was lost.
        }
    }

    private Task<HttpResponseMessage> ChangeAsync(
        HttpMethod method,
        string path,
        string? json,
        (string Name, string Value)? condition
    )
    {
        var key = Guid.CreateVersion7(time.GetUtcNow()).ToString();
        return SendWithRetriesAsync(CreateRequest, ResponseContentRead, CancellationToken.None);

        HttpRequestMessage CreateRequest()
        {
            var request = new HttpRequestMessage(method, path);
            request.Headers.TryAddWithoutValidation(FailoverProtocol.IdempotencyKeyHeader, key);
            if (condition is var (name, value))
                request.Headers.TryAddWithoutValidation(name, value);
            if (json is not null)
                request.Content = new StringContent(json, Encoding.UTF8, "application/json");
            return request;
        }
    }

    private async Task<HttpResponseMessage> SendWithRetriesAsync(
        Func<HttpRequestMessage> createRequest,
        HttpCompletionOption until,
        CancellationToken ct
    )
    {
        var (wasUnanswered, leaderChanges) = (false, 0);
        while (true)
        {
            try
            {
                return await SendAsync(createRequest(), until, ct);
            }
            catch (ApiException ex) when (ex.IsUnanswered && !wasUnanswered)
            {
                // Browsers abort requests when the machine's networks change, as they do when a container starts there.
                wasUnanswered = true;
            }
            catch (ApiException ex) when (ex.Code == FailoverProtocol.LeaderChanged && leaderChanges < MaxLeaderChanges)
            {
                await Task.Delay(leaderChanges++ * RetryDelayStep, time, ct);
            }
        }
    }

    private Task<HttpResponseMessage> OpenAsync(string path, HttpCompletionOption until, CancellationToken ct)
    {
        return SendWithRetriesAsync(CreateRequest, until, ct);

        HttpRequestMessage CreateRequest()
        {
            var request = new HttpRequestMessage(HttpMethod.Get, path);
            request.SetBrowserResponseStreamingEnabled(until == ResponseHeadersRead);
            return request;
        }
    }

    private async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request,
        HttpCompletionOption until,
        CancellationToken ct
    )
    {
        HttpResponseMessage response;
        var sent = time.GetTimestamp();
        try
        {
            response = await http.SendAsync(request, until, ct);
        }
        catch (HttpRequestException)
        {
            throw new ApiException(0, "The server does not respond.", []);
        }

        if (response.Headers.Date is { } date)
            time.Synchronize(date, sent);
        if (response.IsSuccessStatusCode)
            return response;
        NeedsFirstUser |= response.Headers.Contains(LoginRequest.FirstUserHeader);
        using (response)
        {
            var problem =
                response.Content.Headers.ContentType?.MediaType?.Contains("json", StringComparison.Ordinal) == true
                    ? await response.Content.ReadFromJsonAsync(ApiJsonContext.Default.ApiProblem, ct)
                    : null;
            throw new ApiException(
                response.StatusCode,
                problem?.Detail ?? $"The server returned status {(int)response.StatusCode}.",
                problem?.Problems ?? []
            )
            {
                Code = problem?.Code,
            };
        }
    }
}

/// <summary>An update to a watched list: the full list or one change.</summary>
/// <param name="List">The whole list by ID; null for a change.</param>
public sealed record ListUpdate<T>(Dictionary<string, T>? List, WatchEvent<T>? Change)
    where T : class;
