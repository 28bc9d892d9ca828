namespace Gantry.Worker.Docker.Mapping;

/// <summary>The state of a container, reduced to what matters for a task.</summary>
internal enum ContainerPhase
{
    /// <summary>Created but never started, or the start failed.</summary>
    Created,
    Running,

    /// <summary>The container's process has ended.</summary>
    Exited,
}
