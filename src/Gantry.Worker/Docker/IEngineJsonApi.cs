using System.Text.Json.Nodes;

namespace Gantry.Worker.Docker;

/// <summary>
/// Calls the engine with untyped JSON. An update of a Swarm service must send back the members that Gantry does not
/// know, and an import must report them.
/// </summary>
/// <remarks>Each <c>operation</c> is a verb and a noun for messages, as in <see cref="EngineCallDescription"/>.</remarks>
internal interface IEngineJsonApi
{
    /// <summary>The engine's socket, as the docker command takes it.</summary>
    string Host { get; }

    /// <returns>Null if the object does not exist, or the engine returns null for an empty list.</returns>
    Task<JsonNode?> FindAsync(string operation, EngineApiPath path, CancellationToken ct);

    Task PostAsync(string operation, EngineApiPath path, JsonNode? body, CancellationToken ct);

    /// <summary>Does nothing if the object does not exist.</summary>
    Task DeleteAsync(string operation, EngineApiPath path, CancellationToken ct);

    async Task<List<JsonNode>> ListAsync(string operation, EngineApiPath path, CancellationToken ct) =>
        [.. (await FindAsync(operation, path, ct) as JsonArray ?? []).OfType<JsonNode>()];

    /// <summary>Returns the member <c>Swarm</c> of the engine's system information.</summary>
    async Task<JsonNode?> GetSwarmStatusAsync(CancellationToken ct) =>
        (await FindAsync("return its system information", EngineApiPath.FromSegments("info"), ct))?["Swarm"];
}
