using Gantry.Model.Ids;

namespace Gantry.Model.NodeOperations;

/// <summary>Which dump is loaded where. The command is the <see cref="NodeOperation.SealedInput"/>.</summary>
/// <param name="Backup">The ID of the backup.</param>
/// <param name="Task">The task in whose container the command runs.</param>
public sealed record DumpLoad(string Backup, TaskId Task)
{
    /// <summary>An attempt has started the command, which is not safe to repeat.</summary>
    public bool HasStarted { get; init; }
}
