namespace Gantry.Worker.Docker.Wire;

/// <summary>The soft and hard values of a process resource limit.</summary>
internal sealed record Ulimit(string Name, long Soft, long Hard);
