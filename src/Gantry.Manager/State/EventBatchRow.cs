using Gantry.Model.Events;

namespace Gantry.Manager.State;

/// <summary>The events of one commit as stored by a backend.</summary>
/// <param name="At">Time of the newest event.</param>
/// <param name="Count">The number of events.</param>
/// <param name="Value">An <see cref="EventBatch"/> as JSON.</param>
internal sealed record EventBatchRow(long Revision, DateTimeOffset At, int Count, byte[] Value);
