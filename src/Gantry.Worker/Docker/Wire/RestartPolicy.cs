namespace Gantry.Worker.Docker.Wire;

/// <summary>The engine's restart policy for a container.</summary>
internal sealed record RestartPolicy(string Name, int MaximumRetryCount = 0);
