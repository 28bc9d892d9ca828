using System.Text.Json.Serialization;

namespace Gantry.Model.Api;

/// <summary>Body of <c>POST /v1/stacks/{name}/variables</c>.</summary>
/// <param name="Set">Values by name.</param>
/// <param name="Remove">Names.</param>
public sealed record ChangeVariablesRequest(
    IReadOnlyDictionary<string, string>? Set = null,
    IReadOnlyList<string>? Remove = null
)
{
    /// <summary>The text of a <c>.env</c> file, whose variables are set too, except for <c>COMPOSE_*</c>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? EnvFile { get; init; }

    /// <summary>Changes the variables of the stack's previews, instead of its own.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool ForPreviews { get; init; }
}
