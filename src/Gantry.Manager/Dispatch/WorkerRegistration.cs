using Gantry.Wire;

namespace Gantry.Manager.Dispatch;

/// <summary>The start of a worker's session.</summary>
/// <param name="Managers">What the response to its <paramref name="Hello"/> said about the managers; null before that response.</param>
internal sealed record WorkerRegistration(WorkerHello Hello, AssignedManagers? Managers = null);
