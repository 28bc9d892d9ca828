namespace Gantry.Model.Services;

/// <summary>The soft and hard values of a process resource limit.</summary>
/// <param name="Soft">-1 means unlimited, also for <paramref name="Hard"/>.</param>
public sealed record Ulimit(string Name, long Soft, long Hard);
