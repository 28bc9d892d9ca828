using Gantry.Model.Services;

namespace Gantry.Wire;

/// <summary>What a worker must know to restart a task's container, also without a manager (decision 0066).</summary>
public sealed record RestartRules
{
    /// <summary>After a boot, it starts only if a manager agrees: it may have been replaced while the node was off.</summary>
    public bool WaitsAtBoot { get; init; }

    /// <summary>The host folders that were found on the node's own disks, and without which no replacement can run. Null: none.</summary>
    public IReadOnlyList<string>? OwnedFolders { get; init; }

    /// <summary>Whether the file says that other nodes see one of its host folders.</summary>
    public bool HasSharedFolders { get; init; }

    /// <summary>The container's ports that are published or have an ingress route. Null: none.</summary>
    public IReadOnlyList<int>? ServedPorts { get; init; }

    /// <summary>Whether the worker checks for <see cref="Model.Tasks.ObservedTaskStatus.AnswersHttp"/>.</summary>
    public bool MayServeWhileUnhealthy { get; init; }

    /// <summary>After a boot, the node's tasks of these services start first. Null: none.</summary>
    public IReadOnlyList<Dependency>? DependsOn { get; init; }
}
