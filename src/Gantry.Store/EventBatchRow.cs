using System.Text.Json;
using Gantry.Model.Events;
using Gantry.Wire;

namespace Gantry.Store;

/// <summary>The events of one commit as stored by a backend.</summary>
/// <param name="At">Time of the newest event.</param>
/// <param name="Count">The number of events.</param>
/// <param name="Value">An <see cref="EventBatch"/> as JSON.</param>
internal sealed record EventBatchRow(long Revision, DateTimeOffset At, int Count, byte[] Value)
{
    public static EventBatchRow FromBatch(EventBatch batch) =>
        new(batch.Revision, batch.Events.Max(e => e.At), batch.Events.Count, JsonWithoutDefaults.WriteBytes(batch));

    /// <returns>Null if the row is damaged.</returns>
    public EventBatch? TryRead()
    {
        try
        {
            return JsonWithoutDefaults.Read<EventBatch>(Value);
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
