using System.Text.Json;

namespace Gantry.Worker.Docker;

/// <summary>
/// Client of the Docker Engine's secret provider plug-ins. The engine has no call for it: like Swarm, it talks to their
/// sockets.
/// </summary>
internal sealed class SecretPluginClient(EngineHttpClient engine)
{
    // source: moby daemon/daemon_linux.go, getPluginExecRoot: the same for every engine, whatever its exec-root
    private const string SocketFolder = "/run/docker/plugins";

    private const string Capability = "docker.secretprovider/1.0";

    // A value of 500 KB in Base64, and room to spare.
    private const int MaxResponseBytes = 1024 * 1024;

    /// <inheritdoc cref="IEngine.GetSecretAsync"/>
    public async Task<byte[]> GetAsync(string plugin, SecretProviderRequest request, CancellationToken ct)
    {
        var call = new EngineCallDescription($"get the secret '{request.SecretName}' from plug-in", plugin);
        using var client = new HttpClient(
            EngineHttpClient.CreateHandler(new EngineAddress(await FindSocketAsync(plugin, call, ct)), connections: 1)
        )
        {
            Timeout = engine.Deadlines.Call,
            MaxResponseContentBufferSize = MaxResponseBytes,
        };
        try
        {
            using var body = EngineRequestBody.From(request, DockerJsonContext.Default.SecretProviderRequest).Content;
            using var response = await client.PostAsync(new Uri("http://plugin/SecretProvider.GetSecret"), body, ct);
            return JsonSerializer.Deserialize(
                await response.Content.ReadAsByteArrayAsync(ct),
                DockerJsonContext.Default.SecretProviderResponse
            ) switch
            {
                { Err: { Length: > 0 } error } => throw EngineException.CreateRefused(null, call, error),
                { Value: { Length: > 0 } value } when response.IsSuccessStatusCode => value,
                _ => throw EngineException.CreateRefused(
                    null,
                    call,
                    $"it returned no value (status {(int)response.StatusCode})"
                ),
            };
        }
        catch (JsonException)
        {
            // Without the parser's message, which quotes the response.
            throw EngineException.CreateRefused(null, call, "its response is not that of a secret provider");
        }
        catch (Exception ex)
            when (ex is HttpRequestException or OperationCanceledException && !ct.IsCancellationRequested)
        {
            // Report a refusal, not an unreachable engine: the engine itself is healthy, and the task is retried by its
            // restart policy.
            throw EngineException.CreateRefused(
                null,
                call,
                $"{ex.Message.TrimEnd('.')}. Check that the plug-in runs, with 'docker plugin ls'"
            );
        }
    }

    private async Task<string> FindSocketAsync(string plugin, EngineCallDescription call, CancellationToken ct)
    {
        try
        {
            return await engine.SendAsync(
                call,
                HttpMethod.Get,
                EngineApiPath.FromSegments("plugins", plugin, "json"),
                body: null,
                DockerJsonContext.Default.PluginDetails,
                ct
            ) switch
            {
                { Config.Interface: var api } when api.Types?.Contains(Capability) is not true =>
                    throw EngineException.CreateRefused(
                        null,
                        call,
                        "it is not a secret provider. Correct `driver` of the secret"
                    ),
                { Enabled: false } => throw EngineException.CreateRefused(
                    null,
                    call,
                    $"it is disabled on this node. Run 'docker plugin enable {plugin}' there"
                ),
                var installed => $"{SocketFolder}/{installed.Id}/{installed.Config.Interface.Socket}",
            };
        }
        catch (EngineException ex) when (ex.IsNotFound)
        {
            // The older kind of plug-in: any process that listens on a socket of its name.
            var socket = $"{SocketFolder}/{plugin}.sock";
            return !plugin.Contains('/', StringComparison.Ordinal) && File.Exists(socket)
                ? socket
                : throw EngineException.CreateRefused(
                    null,
                    call,
                    $"it is not installed on this node. Run 'docker plugin install {plugin}' there, or correct `driver` of the secret"
                );
        }
    }
}

/// <summary>The response of a secret provider plug-in.</summary>
/// <remarks>
/// The plug-in's response. <c>DoNotReuse</c> is ignored, because the plug-in is called for every task.
/// </remarks>
internal sealed record SecretProviderResponse(byte[]? Value, string? Err);

/// <summary>The response to <c>GET /plugins/NAME/json</c>.</summary>
internal sealed record PluginDetails(string Id, bool Enabled, PluginConfig Config);

/// <summary>The configuration of an engine plug-in.</summary>
internal sealed record PluginConfig(PluginInterface Interface);

/// <summary>The interface types and the socket of an engine plug-in.</summary>
/// <param name="Socket">File name, in the plug-in's own folder of sockets.</param>
internal sealed record PluginInterface(IReadOnlyList<string>? Types, string Socket);
