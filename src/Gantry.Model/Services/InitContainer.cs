namespace Gantry.Model.Services;

/// <summary>
/// A step of <c>pre_start</c>: a container that runs to its end before a task's container starts, with the mounts,
/// networks and environment of that task. source: docker/compose pkg/compose/pre_start.go
/// </summary>
/// <param name="Process">
/// The process to run. Without a command, user or working directory, those of the image apply.
/// </param>
public sealed record InitContainer(LifecycleHook Process)
{
    /// <summary>Null: the image of the task.</summary>
    public string? Image { get; init; }

    /// <summary>True: runs for every task. False: runs for one task of each revision, while the others wait.</summary>
    public bool PerReplica { get; init; }
}
