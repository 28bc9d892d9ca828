using System.Text.Json.Serialization;

namespace Gantry.Model.Tasks;

/// <summary>Selects part of a task's output.</summary>
/// <param name="Tail">Only this many last lines; null means all.</param>
public sealed record TaskLogOptions(
    bool Follow = false,
    DateTimeOffset? Since = null,
    DateTimeOffset? Until = null,
    int? Tail = null
)
{
    /// <summary>The largest <see cref="Tail"/> of a search. A node holds these lines in memory.</summary>
    public const int MaxBufferedTail = 10_000;

    /// <summary>Null selects all lines. <see cref="Tail"/> counts the lines that the search returns.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public LogSearch? Search { get; init; }
}
