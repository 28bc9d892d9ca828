namespace Gantry.Wire;

/// <summary>A message from the manager to a worker: exactly one member is set.</summary>
/// <param name="StreamId">Asks the worker to open a stream, on which it gets a <see cref="NodeCommand"/>.</param>
/// <param name="WantsInventory">Whether the reports of this session must include a <see cref="NodeReport.Inventory"/>.</param>
public sealed record ManagerToWorkerMessage(
    Assignments? Assignments = null,
    string? StreamId = null,
    bool? WantsInventory = null
);
