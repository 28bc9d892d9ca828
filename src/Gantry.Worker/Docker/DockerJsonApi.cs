using System.Text.Json.Nodes;

namespace Gantry.Worker.Docker;

/// <inheritdoc/>
internal sealed class DockerJsonApi(EngineHttpClient http) : IEngineJsonApi
{
    private static readonly TimeSpan ChangeTimeout = TimeSpan.FromMinutes(3);

    public string Host => $"unix://{http.Engine.SocketPath}";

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

    public Task PostAsync(string operation, EngineApiPath path, JsonNode? body, CancellationToken ct) =>
        http.SendAsync(
            new EngineCallDescription(operation),
            HttpMethod.Post,
            path,
            body is null ? null : EngineRequestBody.From(body, DockerJsonContext.Default.JsonNode),
            ct,
            ChangeTimeout
        );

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
