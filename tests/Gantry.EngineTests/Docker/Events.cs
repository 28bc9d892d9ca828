using Gantry.Worker.Docker.Wire;

namespace Gantry.EngineTests.Docker;

internal static class Events
{
    /// <summary>Reads events until this action occurs.</summary>
    public static async Task<List<EngineEvent>> WaitUntilAsync(
        IAsyncEnumerable<EngineEvent> events,
        string action,
        CancellationToken ct
    )
    {
        var seen = new List<EngineEvent>();
        await foreach (var engineEvent in events.WithCancellation(ct))
        {
            seen.Add(engineEvent);
            if (engineEvent.Action == action)
                return seen;
        }

        throw new EndOfStreamException($"'{action}' never happened.");
    }
}
