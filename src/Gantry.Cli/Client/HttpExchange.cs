using Gantry.Client;

namespace Gantry.Cli.Client;

/// <summary>One HTTP request and its response, on a connection that is already open. Owns the connection.</summary>
internal sealed class HttpExchange(HttpClient client, HttpResponseMessage response) : IAsyncDisposable
{
    public HttpResponseMessage Response => response;

    /// <summary>The response body. After a 101 response, the connection itself, in both directions.</summary>
    public Stream Body { get; } = response.Content.ReadAsStream();

    public int Status => (int)response.StatusCode;

    /// <summary>The media type without parameters; empty if the response has none.</summary>
    public string ContentType => response.Content.Headers.ContentType?.MediaType ?? "";

    /// <returns>Null if the response has no such header.</returns>
    public string? FindHeader(string name) =>
        response.Headers.NonValidated.TryGetValues(name, out var values) ? values.ToString() : null;

    /// <summary>Creates a request for <see cref="SendAsync"/>.</summary>
    /// <param name="host">The value of the Host header.</param>
    /// <remarks>The scheme is always http: the connection that HttpClient gets is already encrypted, if it has to be.</remarks>
    public static HttpRequestMessage CreateRequest(ApiRequest request, string host) =>
        request.ToMessage($"http://{host}");

    /// <summary>Sends the request, at most once, and reads the response headers.</summary>
    /// <exception cref="IOException">The connection broke, or the response is not HTTP.</exception>
    public static async Task<HttpExchange> SendAsync(
        Stream connection,
        HttpRequestMessage request,
        CancellationToken ct
    )
    {
        var client = new HttpClient(CreateHandler(connection)) { Timeout = Timeout.InfiniteTimeSpan };
        try
        {
            var response = await client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, ct);
            return new HttpExchange(client, response);
        }
        catch (Exception ex)
        {
            client.Dispose();
            if (ex is HttpRequestException)
                throw new IOException(ex.GetBaseException().Message, ex);
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Body.DisposeAsync();
        response.Dispose();
        client.Dispose();
    }

    private static SocketsHttpHandler CreateHandler(Stream? connection) =>
        new()
        {
            // HttpClient asks for a second connection to repeat a request that got no response. That could apply a
            // change twice.
            ConnectCallback = (_, _) =>
                ValueTask.FromResult(
                    Interlocked.Exchange(ref connection, null)
                        ?? throw new IOException("the server closed the connection without a response")
                ),
            AllowAutoRedirect = false,
            UseCookies = false,
            UseProxy = false,
            ResponseDrainTimeout = TimeSpan.Zero,
        };
}
