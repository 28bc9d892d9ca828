namespace Gantry.Model.Tasks;

/// <summary>The restarts of a task's container that its worker made while no manager was reachable.</summary>
/// <param name="LastExit">How the container ended before the last restart, for display.</param>
/// <param name="IsExhausted">The task has ended because the restart policy allows no further attempt.</param>
public sealed record LocalRestartStatus(int Count, string LastExit, bool IsExhausted = false);
