using System.Net.ServerSentEvents;
using System.Runtime.CompilerServices;
using Gantry.Cli.Output;

namespace Gantry.Cli.Client;

/// <summary>
/// Reads server-sent events and reconnects: if the connection breaks or the server restarts, it continues after the
/// last event received.
/// </summary>
internal sealed class ServerSentEventReader(ApiClient api, TimeProvider time)
{
    private static readonly TimeSpan InitialDelay = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(2);

    // A server restarts within seconds. After this time the user has to check.
    private static readonly TimeSpan ReconnectTimeout = TimeSpan.FromSeconds(60);

    private string? _lastId;
    private long _silentSince;

    /// <summary>Reads events until the server ends the stream.</summary>
    /// <exception cref="CliException">The server returned an error, or could not be reached for a minute.</exception>
    public async IAsyncEnumerable<SseItem<string>> ReadAsync(string path, [EnumeratorCancellation] CancellationToken ct)
    {
        var delay = InitialDelay;
        var hasConnected = false;
        _silentSince = time.GetTimestamp();
        while (true)
        {
            await using var events = api.ReadEventsAsync(path, _lastId, ct).GetAsyncEnumerator(ct);
            while (true)
            {
                var step = await ReadNextAsync(events, hasConnected);
                if (step == EventReadResult.Ended)
                    yield break;
                if (step == EventReadResult.Broken)
                    break;

                (hasConnected, delay, _silentSince) = (true, InitialDelay, time.GetTimestamp());
                if (events.Current.EventId is { Length: > 0 } id)
                    _lastId = id;
                yield return events.Current;
            }

            await Task.Delay(delay, time, ct);
            delay = delay * 2 < MaxDelay ? delay * 2 : MaxDelay;
        }
    }

    private async ValueTask<EventReadResult> ReadNextAsync(IAsyncEnumerator<SseItem<string>> events, bool hasConnected)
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
        catch (CliException ex) when (hasConnected && ex.ExitCode == ExitCode.Unreachable && IsPatient())
        {
            return EventReadResult.Broken;
        }
        catch (IOException) when (IsPatient())
        {
            return EventReadResult.Broken;
        }
    }

    private bool IsPatient() => time.GetElapsedTime(_silentSince) < ReconnectTimeout;

    private enum EventReadResult
    {
        Event,
        Ended,
        Broken,
    }
}
