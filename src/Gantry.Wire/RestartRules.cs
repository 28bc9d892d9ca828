using Gantry.Model.Services;

namespace Gantry.Wire;

/// <summary>What a worker must know to restart a task's container, also without a manager (decision 0066).</summary>
public sealed record RestartRules
{
    /// <summary>After a boot, it starts only if a manager agrees: it may have been replaced while the node was off.</summary>
    public bool WaitsAtBoot { get; init; }

    /// <summary>Whether its writable host folders are all on the node's own disks, and no replacement can run without them.</summary>
    public bool OwnsHostFolders { get; init; }

    /// <summary>Whether the worker checks for <see cref="Model.Tasks.ObservedTaskStatus.AnswersHttp"/>.</summary>
    public bool MayServeWhileUnhealthy { get; init; }

    /// <summary>After a boot, the node's tasks of these services start first. Null: none.</summary>
    public IReadOnlyList<Dependency>? DependsOn { get; init; }
}
