namespace Gantry.Model.Api;

/// <summary>A task as the engine of its node has it. An item of <c>GET /tasks</c> on a worker's socket.</summary>
/// <param name="Name">The name of the container.</param>
/// <param name="State">The state of the container, such as <c>running</c> or <c>exited</c>.</param>
public sealed record LocalTaskItem(
    string Id,
    string Name,
    string? Stack,
    string? Service,
    string? Image,
    string State,
    string ContainerId
);
