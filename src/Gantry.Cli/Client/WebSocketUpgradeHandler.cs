using Gantry.Client;

namespace Gantry.Cli.Client;

/// <summary>
/// Sends the handshake of a ClientWebSocket as an API call. It is authenticated like any other, and a refusal is
/// reported with the server's reason, which ClientWebSocket would discard.
/// </summary>
internal sealed class WebSocketUpgradeHandler(ApiClient api, ApiRequest call) : HttpMessageHandler
{
    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        List<(string, string)> headers = [.. request.Headers.NonValidated.Select(h => (h.Key, h.Value.ToString()))];
        var answer = await api.OpenAsync(call with { Headers = headers }, cancellationToken);

        // After an upgrade, the connection belongs to the WebSocket.
        if (answer.Status != 101)
            await answer.DisposeAsync();
        return answer.Response;
    }
}
