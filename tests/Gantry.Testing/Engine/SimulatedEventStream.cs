using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Testing.Engine;

/// <summary>The simulated engine's events. Keeps the last 256 and sends new ones to every listener in order.</summary>
internal sealed class SimulatedEventStream(TimeProvider time, EngineFaultInjector gate)
{
    // The size of the engine's own event buffer (moby daemon/events).
    private const int Remembered = 256;

    private readonly Lock _lock = new();
    private readonly Queue<EngineEvent> _ring = new();
    private readonly List<Channel<EngineEvent>> _listeners = [];
    private long _lastNanos;

    public void Publish(string type, string action, string id, IReadOnlyDictionary<string, string> attributes)
    {
        lock (_lock)
        {
            // Every event has a unique time, so that "after the last one that I saw" is unambiguous.
            _lastNanos = Math.Max(_lastNanos + 1, EngineTimestamp.From(time.GetUtcNow()).UnixNanos);
            var engineEvent = new EngineEvent
            {
                Type = type,
                Action = action,
                Actor = new EventActor { Id = id, Attributes = attributes },
                TimeNano = _lastNanos,
            };
            _ring.Enqueue(engineEvent);
            if (_ring.Count > Remembered)
                _ring.Dequeue();
            foreach (var listener in _listeners)
                listener.Writer.TryWrite(engineEvent);
        }
    }

    /// <summary>Clears the events, as a restart of the engine does.</summary>
    public void Forget()
    {
        lock (_lock)
            _ring.Clear();
    }

    public async IAsyncEnumerable<EngineEvent> ListenAsync(
        EngineObjectFilter filter,
        EngineTimestamp? since,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        var call = new EngineCallDescription("stream events");
        await gate.EnterAsync(call, ct);
        var channel = Channel.CreateUnbounded<EngineEvent>(new UnboundedChannelOptions { SingleReader = true });
        lock (_lock)
        {
            foreach (var past in _ring.Where(e => since is { } first && e.TimeNano >= first.UnixNanos))
                channel.Writer.TryWrite(past);
            _listeners.Add(channel);
        }

        try
        {
            while (true)
            {
                await gate.DuringAsync(call, token => channel.Reader.WaitToReadAsync(token).AsTask(), ct);
                // A hanging engine sends no events, but does not lose any either.
                await gate.EnterAsync(call, ct, Timeout.InfiniteTimeSpan);
                while (channel.Reader.TryRead(out var engineEvent))
                {
                    if (Matches(filter, engineEvent))
                        yield return engineEvent;
                }
            }
        }
        finally
        {
            lock (_lock)
                _listeners.Remove(channel);
        }
    }

    private static bool Matches(EngineObjectFilter filter, EngineEvent engineEvent) =>
        filter.Terms.All(term =>
            term.Key switch
            {
                "type" => term.Value.Contains(engineEvent.Type),
                // Health events have their result after a colon; filters match the part before it.
                "event" => term.Value.Contains(engineEvent.Action.Split(':')[0]),
                "label" => term.Value.TrueForAll(label =>
                    SimulatedEngineState.HasLabel(engineEvent.Actor.Attributes, label)
                ),
                "container" => engineEvent.Type == "container"
                    && term.Value.Exists(c =>
                        c == engineEvent.Actor.Id || c == engineEvent.Actor.Attributes.GetValueOrDefault("name")
                    ),
                _ => throw SimulatedErrorFactory.BadRequest(
                    new EngineCallDescription("stream events"),
                    $"Invalid filter '{term.Key}'"
                ),
            }
        );
}
