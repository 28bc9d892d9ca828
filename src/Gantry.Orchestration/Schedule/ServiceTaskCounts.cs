namespace Gantry.Orchestration.Schedule;

/// <summary>The live tasks and the recent failures of a service, by ring position of the node.</summary>
internal sealed record ServiceTaskCounts(int[] Tasks, int[] Failures);
