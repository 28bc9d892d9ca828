namespace Gantry.Model.Api;

/// <summary>Body of <c>POST /v1/stacks/{name}/variables</c>.</summary>
/// <param name="Set">Values by name.</param>
/// <param name="Remove">Names.</param>
public sealed record ChangeVariablesRequest(
    IReadOnlyDictionary<string, string>? Set = null,
    IReadOnlyList<string>? Remove = null
);
