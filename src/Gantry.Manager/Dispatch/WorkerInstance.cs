using Gantry.Model.Wire;

namespace Gantry.Manager.Dispatch;

/// <summary>The worker process that represents a node.</summary>
internal sealed class WorkerInstance(WorkerHello hello)
{
    /// <summary>The highest version of the worker link that the process supports.</summary>
    public int Version => hello.MaxVersion;

    /// <summary>Whether this is certainly another process, not the same one reconnecting.</summary>
    public bool IsAnother(WorkerHello other) =>
        other.Process != hello.Process && other.Process is not null && hello.Process is not null;
}
