namespace Gantry.Model.Wire;

/// <summary>A message from the manager to a worker: exactly one member is set.</summary>
public sealed record ManagerToWorkerMessage(Assignments? Assignments = null, WorkerStreamRequest? Stream = null);
