using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;

namespace Gantry.Worker.Docker;

/// <summary>
/// Converts exceptions from HTTP, sockets and JSON to <see cref="EngineException"/>, for calls and streams alike.
/// </summary>
internal static class EngineExceptionMapper
{
    // An error is a sentence. Anything longer is not from the engine, and would only fill the log.
    private const int MaxReasonLength = 8 * 1024;

    /// <returns>Null for exceptions that are not about the engine: bugs and cancellation.</returns>
    public static EngineException? Translate(Exception exception, EngineCallDescription call, EngineAddress engine) =>
        exception switch
        {
            HttpRequestException { InnerException: SocketException socket } => EngineException.CreateUnreachable(
                call,
                engine,
                Explain(socket),
                exception
            ),
            HttpRequestException or IOException or SocketException => EngineException.CreateUnreachable(
                call,
                engine,
                $"the connection was lost ({exception.Message})",
                exception
            ),
            JsonException => EngineException.CreateRefused(
                status: null,
                call,
                $"invalid response ({exception.Message})"
            ),
            _ => null,
        };

    /// <summary>Reads the error from the engine's response.</summary>
    public static async Task<EngineException> ReadAsync(
        HttpResponseMessage response,
        EngineCallDescription call,
        CancellationToken ct
    )
    {
        var body = new byte[MaxReasonLength];
        await using var stream = await response.Content.ReadAsStreamAsync(ct);
        var count = await stream.ReadAtLeastAsync(body, body.Length, throwOnEndOfStream: false, ct);
        return EngineException.CreateRefused(
            response.StatusCode,
            call,
            ReadReason(body.AsSpan(0, count), response.StatusCode)
        );
    }

    private static string ReadReason(ReadOnlySpan<byte> body, HttpStatusCode status)
    {
        try
        {
            return JsonSerializer.Deserialize(body, DockerJsonContext.Default.EngineError)?.Text
                ?? $"it returned status {status}";
        }
        catch (JsonException)
        {
            // Old routes and proxies in front of an engine answer in plain text.
            return Encoding.UTF8.GetString(body) is { Length: > 0 } text ? text : $"it returned status {status}";
        }
    }

    private static string Explain(SocketException socket)
    {
        if (socket.SocketErrorCode == SocketError.ConnectionRefused)
            return "no process is listening on the socket";
        // .NET reports ENOENT as "cannot assign requested address".
        if (socket.SocketErrorCode == SocketError.AddressNotAvailable)
            return "the socket does not exist";
        return socket.Message;
    }
}
