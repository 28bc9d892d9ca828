namespace Gantry.Model.Api;

/// <summary>Body of <c>POST /v1/tasks</c>.</summary>
/// <param name="Name">Also the name of the task's service and stack. No stack may have it yet.</param>
/// <param name="Command">Replaces the CMD of the image.</param>
/// <param name="Env">Variables as <c>NAME=VALUE</c>.</param>
/// <param name="Cpu">Cores to reserve, and the limit.</param>
/// <param name="Memory">Bytes to reserve, and the limit.</param>
/// <param name="Disk">Bytes of disk to reserve.</param>
/// <param name="Ports">Published ports, such as <c>8080:80</c>, or <c>80/tcp</c> for a port that Gantry chooses.</param>
/// <param name="RestartPolicy"><c>no</c> (default), <c>on-failure</c>, <c>always</c> or <c>unless-stopped</c>.</param>
/// <param name="HealthCheck">An HTTP path on the first of <paramref name="Ports"/>, such as <c>/health</c>.</param>
public sealed record RunTaskRequest(
    string Name,
    string Image,
    IReadOnlyList<string>? Command = null,
    IReadOnlyList<string>? Env = null,
    double? Cpu = null,
    long? Memory = null,
    long? Disk = null,
    IReadOnlyList<string>? Ports = null,
    string? RestartPolicy = null,
    string? HealthCheck = null
);
