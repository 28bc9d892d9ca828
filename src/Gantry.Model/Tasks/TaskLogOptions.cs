namespace Gantry.Model.Tasks;

/// <summary>Selects part of a task's output.</summary>
/// <param name="Tail">Only this many last lines; null means all.</param>
public sealed record TaskLogOptions(
    bool Follow = false,
    DateTimeOffset? Since = null,
    DateTimeOffset? Until = null,
    int? Tail = null
);
