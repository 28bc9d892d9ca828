using System.Net.ServerSentEvents;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Gantry.Cli.Output;
using Gantry.Client;
using Gantry.Model.Api;

namespace Gantry.Cli.Client;

/// <summary>
/// Reads server-sent events and reconnects: if the connection breaks or the server restarts, it continues after the
/// last event received.
/// </summary>
internal sealed class ServerSentEventReader(ApiClient api, TimeProvider time)
{
    private readonly ReconnectBackoff _backoff = new(time);
    private string? _lastId;

    /// <summary>Reads events until the server ends the stream.</summary>
    /// <exception cref="CliException">The server returned an error, or could not be reached for a minute.</exception>
    public async IAsyncEnumerable<ListUpdate<T>> ReadAsync<T>(
        ApiRequest request,
        [EnumeratorCancellation] CancellationToken ct
    )
        where T : class
    {
        while (true)
        {
            await using var events = api.ReadEventsAsync(request, _lastId, ct).GetAsyncEnumerator(ct);
            while (true)
            {
                var step = await ReadNextAsync(events);
                if (step == EventReadResult.Ended)
                    yield break;
                if (step == EventReadResult.Broken)
                    break;

                _backoff.Reset();
                if (events.Current.EventId is { Length: > 0 } id)
                    _lastId = id;
                if (events.Current.EventType == "list")
                    yield return new(Parse<ListResponse<T>>(events.Current.Data), null);
                else if (events.Current.EventType == "change")
                    yield return new(null, Parse<WatchEvent<T>>(events.Current.Data));
            }

            await _backoff.WaitAsync(ct);
        }
    }

    private static T Parse<T>(string json)
    {
        try
        {
            return JsonSerializer.Deserialize(json, ApiJsonContext.Get<T>())
                ?? throw new JsonException("It has no data.");
        }
        catch (JsonException ex)
        {
            throw CliException.CreateIncompatibleServerError($"Cannot read an event from the server: {ex.Message}", ex);
        }
    }

    private async ValueTask<EventReadResult> ReadNextAsync(IAsyncEnumerator<SseItem<string>> events)
    {
        try
        {
            return await events.MoveNextAsync() ? EventReadResult.Event : EventReadResult.Ended;
        }
        catch (CliException ex) when (ex.Code == "revision_gone")
        {
            // Disconnected for too long: the server no longer has the missed events, so it sends the list again.
            _lastId = null;
            return EventReadResult.Broken;
        }
        catch (CliException ex) when (ex.ExitCode == ExitCode.Unreachable && _backoff.RecordFailure(wasOpen: false))
        {
            return EventReadResult.Broken;
        }
        catch (IOException) when (_backoff.RecordFailure(wasOpen: true))
        {
            return EventReadResult.Broken;
        }
    }

    private enum EventReadResult
    {
        Event,
        Ended,
        Broken,
    }
}
