using System.Text.Json.Nodes;

namespace Gantry.Worker.Docker;

/// <summary>
/// Calls the engine with untyped JSON. An update of a Swarm service must send back the members that Gantry does not
/// know, and an import must report them.
/// </summary>
/// <remarks>Each <c>operation</c> is a verb and a noun for messages, as in <see cref="EngineCallDescription"/>.</remarks>
internal sealed class DockerJsonApi(EngineHttpClient http)
{
    private static readonly TimeSpan ChangeTimeout = TimeSpan.FromMinutes(3);

    /// <summary>The engine's socket, as the docker command takes it.</summary>
    public string Host => $"unix://{http.Engine.SocketPath}";

    /// <returns>Null if the object does not exist, or the engine returns null for an empty list.</returns>
    public async Task<JsonNode?> FindAsync(string operation, EngineApiPath path, CancellationToken ct)
    {
        try
        {
            await using var response = await http.OpenAsync(
                new EngineCallDescription(operation),
                HttpMethod.Get,
                path,
                body: null,
                ChangeTimeout,
                http.Deadlines.Call,
                ct
            );
            return await JsonNode.ParseAsync(response, cancellationToken: ct);
        }
        catch (EngineException ex) when (ex.IsNotFound)
        {
            return null;
        }
    }

    public async Task<List<JsonNode>> ListAsync(string operation, EngineApiPath path, CancellationToken ct) =>
        [.. (await FindAsync(operation, path, ct) as JsonArray ?? []).OfType<JsonNode>()];

    /// <summary>Returns the member <c>Swarm</c> of the engine's system information.</summary>
    public async Task<JsonNode?> GetSwarmStatusAsync(CancellationToken ct) =>
        (await FindAsync("return its system information", EngineApiPath.FromSegments("info"), ct))?["Swarm"];

    public Task PostAsync(string operation, EngineApiPath path, JsonNode? body, CancellationToken ct) =>
        http.SendAsync(
            new EngineCallDescription(operation),
            HttpMethod.Post,
            path,
            body is null ? null : EngineRequestBody.From(body, DockerJsonContext.Default.JsonNode),
            ct,
            ChangeTimeout
        );

    /// <summary>Does nothing if the object does not exist.</summary>
    public async Task DeleteAsync(string operation, EngineApiPath path, CancellationToken ct)
    {
        try
        {
            await http.SendAsync(new EngineCallDescription(operation), HttpMethod.Delete, path, body: null, ct);
        }
        catch (EngineException ex) when (ex.IsNotFound)
        {
            // An earlier attempt has removed it.
        }
    }
}
