using System.IO.Pipelines;
using System.Net.Http.Json;
using System.Net.ServerSentEvents;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Gantry.Model.Api;
using static System.Net.Http.HttpCompletionOption;

namespace Gantry.Client;

/// <summary>Sends requests to a manager. A request that a change of the leader interrupts is repeated, and applied once.</summary>
/// <param name="http">Has the manager's URL as its base address, trusts the cluster's CA, and adds the credentials.</param>
public class GantryClient(HttpClient http, TimeProvider time)
{
    private const int MaxLeaderChanges = 10;

    /// <summary>Streams are read in large blocks, because each read in a browser takes milliseconds.</summary>
    private const int BlockBytes = 32 << 10;
    private static readonly TimeSpan RetryDelayStep = TimeSpan.FromMilliseconds(100);

    /// <summary>The server sends a comment every 15 s.</summary>
    private static readonly TimeSpan WatchTimeout = TimeSpan.FromSeconds(40);

    /// <summary>Sends a request and reads its JSON response.</summary>
    /// <exception cref="ApiException">The server has refused the request, or does not respond.</exception>
    public async Task<T> CallAsync<T>(ApiRequest<T> request, CancellationToken ct = default)
    {
        using var response = await SendWithRetriesAsync(request, ResponseContentRead, ct);
        return await DeserializeAsync<T>(await response.Content.ReadAsByteArrayAsync(ct), ct);
    }

    /// <summary>Sends a request and ignores its response.</summary>
    /// <inheritdoc cref="CallAsync" path="/exception"/>
    public async Task SendAsync(ApiRequest request, CancellationToken ct = default)
    {
        try
        {
            (await SendWithRetriesAsync(request, ResponseContentRead, ct)).Dispose();
        }
        catch (ApiException ex) when (ex.Code == FailoverProtocol.AlreadyApplied)
        {
            // Only the response was lost.
        }
    }

    /// <summary>Sends a request and returns its response with the body unread.</summary>
    /// <inheritdoc cref="CallAsync" path="/exception"/>
    public Task<HttpResponseMessage> OpenAsync(ApiRequest request, CancellationToken ct = default) =>
        SendWithRetriesAsync(request, ResponseHeadersRead, ct);

    /// <summary>Reads one JSON object per line. Yields an empty batch when the server responds, then the lines as they arrive.</summary>
    /// <inheritdoc cref="CallAsync" path="/exception"/>
    public async IAsyncEnumerable<IReadOnlyList<T>> ReadLinesAsync<T>(
        ApiRequest<T> request,
        [EnumeratorCancellation] CancellationToken ct = default
    )
    {
        using var response = await OpenAsync(request, ct);
        yield return [];
        using var reader = new StreamReader(await response.Content.ReadAsStreamAsync(ct), bufferSize: BlockBytes);
        var type = ApiJsonContext.Get<T>();
        var block = new char[BlockBytes];
        var rest = "";
        while (await reader.ReadAsync(block, ct) is > 0 and var count)
        {
            var text = rest + new string(block, 0, count);
            var end = text.LastIndexOf('\n') + 1;
            rest = text[end..];
            yield return
            [
                .. text[..end]
                    .Split('\n', StringSplitOptions.RemoveEmptyEntries)
                    .Select(line => JsonSerializer.Deserialize(line, type)!),
            ];
        }
    }

    /// <summary>Yields the whole list, then each change, until the connection ends.</summary>
    /// <exception cref="IOException">The connection broke, as at a change of leader, or has gone silent. Watch again.</exception>
    /// <inheritdoc cref="CallAsync" path="/exception"/>
    public async IAsyncEnumerable<ListUpdate<T>> WatchAsync<T>(
        ApiRequest<ListResponse<T>> list,
        [EnumeratorCancellation] CancellationToken ct = default
    )
        where T : class
    {
        using var response = await OpenAsync(list.WithQuery("watch", true), ct);
        await using var body = new ReadTimeoutStream(await response.Content.ReadAsStreamAsync(ct), WatchTimeout, time);
        await using var buffered = PipeReader
            .Create(body, new StreamPipeReaderOptions(bufferSize: BlockBytes))
            .AsStream();
        await foreach (var item in SseParser.Create(buffered, static (_, data) => data.ToArray()).EnumerateAsync(ct))
        {
            yield return item.EventType == "list"
                ? new ListUpdate<T>(await DeserializeAsync<ListResponse<T>>(item.Data, ct), null)
                : new ListUpdate<T>(null, await DeserializeAsync<WatchEvent<T>>(item.Data, ct));
        }
    }

    protected virtual Task<T> DeserializeAsync<T>(byte[] json, CancellationToken ct) =>
        Task.FromResult(JsonSerializer.Deserialize(json, ApiJsonContext.Get<T>())!);

    /// <summary>Makes one attempt.</summary>
    protected virtual Task<HttpResponseMessage> TransmitAsync(
        HttpRequestMessage message,
        HttpCompletionOption completion,
        CancellationToken ct
    ) => http.SendAsync(message, completion, ct);

    /// <summary>Sends a request until it is answered by a leader.</summary>
    /// <inheritdoc cref="CallAsync" path="/exception"/>
    protected async Task<HttpResponseMessage> SendWithRetriesAsync(
        ApiRequest request,
        HttpCompletionOption completion,
        CancellationToken ct
    )
    {
        request = request.MakeRepeatable();
        var (wasUnanswered, leaderChanges) = (false, 0);
        while (true)
        {
            try
            {
                return await SendOnceAsync(request, completion, ct);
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

    private async Task<HttpResponseMessage> SendOnceAsync(
        ApiRequest request,
        HttpCompletionOption completion,
        CancellationToken ct
    )
    {
        var origin = http.BaseAddress
            ?? throw new InvalidOperationException("Set the BaseAddress of the HttpClient to the URL of a manager.");
        try
        {
            var response = await TransmitAsync(request.ToMessage(origin.AbsoluteUri.TrimEnd('/')), completion, ct);
            if (response.IsSuccessStatusCode)
                return response;
            using (response)
                throw await ReadErrorAsync(response, ct);
        }
        catch (HttpRequestException ex)
        {
            throw new ApiException(0, "The server does not respond.", [], ex);
        }
    }

    private static async Task<ApiException> ReadErrorAsync(HttpResponseMessage response, CancellationToken ct)
    {
        var problem =
            response.Content.Headers.ContentType?.MediaType == "application/problem+json"
                ? await response.Content.ReadFromJsonAsync(ApiJsonContext.Default.ApiProblem, ct)
                : null;
        if (problem is null)
            return new ApiException(response.StatusCode, $"The server returned status {(int)response.StatusCode}.", []);
        return new ApiException(response.StatusCode, problem.Detail, problem.Problems ?? [])
        {
            Code = problem.Code,
            Dangers = problem.Dangers ?? [],
            FileConflicts = problem.FileConflicts ?? [],
            NextStep = problem.NextStep,
            MissingFiles = problem.MissingFiles ?? [],
            MissingSecrets = problem.MissingSecrets ?? [],
            Reason = problem.GetReason(),
        };
    }
}
