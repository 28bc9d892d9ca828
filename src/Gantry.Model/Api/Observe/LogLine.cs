using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Api;

/// <summary>One line of a task's output. Logs are a stream of these, one JSON document per line.</summary>
/// <param name="Stream"><c>stdout</c>, <c>stderr</c>, or <see cref="OwnStream"/>.</param>
/// <param name="At">Timestamp from the engine's clock.</param>
public sealed record LogLine(
    string Task,
    string Stream,
    DateTimeOffset At,
    [property: Masked(MaskRule.Message)] string Text
)
{
    /// <summary>The stream of Gantry's own messages: why a task's output cannot be read.</summary>
    public const string OwnStream = "gantry";

    /// <summary>The <see cref="Kind"/> of a line that a search has found.</summary>
    public const string Match = "match";

    /// <summary>The <see cref="Kind"/> of a line before or after a match.</summary>
    public const string Context = "context";

    /// <summary>The <see cref="Kind"/> of a message about lines that a limit of size or age has removed.</summary>
    public const string Discarded = "discarded";

    /// <summary>The <see cref="Kind"/> of a message about lines that a fault has made unreadable.</summary>
    public const string Damaged = "damaged";

    /// <summary>
    /// In a search, <c>match</c> or <c>context</c>. For a message about lines that are lost for good, <c>discarded</c>
    /// or <c>damaged</c>. Otherwise null.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Kind { get; init; }

    /// <summary>Creates a message about missing lines.</summary>
    public static LogLine CreateGap(string task, DateTimeOffset at, string? kind, string text) =>
        new(task, OwnStream, at, text) { Kind = kind };
}
