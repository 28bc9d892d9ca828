using System.Text.Json.Serialization;

namespace Gantry.Model.Api;

/// <summary>Body of <c>POST /v1/services/{service}/run-once</c>.</summary>
/// <param name="Command">Replaces the service's command; its entrypoint stays.</param>
/// <param name="IsOpen">Instead of the command, the container only waits, for commands by exec.</param>
/// <param name="AwaitsClient">The container starts once a client has attached to it, or after 60 s without one.</param>
/// <param name="Slot">The replica whose volumes it mounts, including unnamed ones. Null: the named volumes of the first.</param>
public sealed record OneOffCommandRequest(
    IReadOnlyList<string> Command,
    bool IsOpen = false,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool AwaitsClient = false,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] int? Slot = null
);
