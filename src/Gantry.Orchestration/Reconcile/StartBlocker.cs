namespace Gantry.Orchestration.Reconcile;

/// <summary>What keeps the tasks of a service from starting.</summary>
/// <param name="Reason">For display. It begins with "waiting for".</param>
/// <param name="Service">The service of the same stack that it waits for; null if it waits for something else.</param>
internal sealed record StartBlocker(string Reason, string? Service);
