using Gantry.Model.Wire;

namespace Gantry.Manager.Dispatch;

/// <summary>
/// The worker process that represents a node, and other processes that connected with the same key: their data folder
/// is a copy.
/// </summary>
internal sealed class WorkerInstance(WorkerHello hello)
{
    /// <summary>
    /// Maximum number of recorded copies: there may be dozens of machines cloned from one image, and each restart is
    /// another process.
    /// </summary>
    private const int MaxCopies = 16;

    private readonly HashSet<string> _copies = [];

    public string Address => hello.Address;

    /// <summary>The highest version of the worker link that the process supports.</summary>
    public int Version => hello.MaxVersion;

    /// <summary>Whether this is certainly another process, not the same one reconnecting.</summary>
    public bool IsAnother(WorkerHello other) =>
        other.Process != hello.Process && other.Process is not null && hello.Process is not null;

    /// <returns>
    /// False if the copy is already recorded, or if enough copies are recorded that another adds no information.
    /// </returns>
    public bool IsNewCopy(WorkerHello copy)
    {
        lock (_copies)
            return _copies.Count < MaxCopies && _copies.Add(copy.Process ?? "");
    }
}
