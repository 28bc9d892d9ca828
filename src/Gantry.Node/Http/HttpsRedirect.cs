using System.Text;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;

namespace Gantry.Nodes.Http;

/// <summary>Redirects plain HTTP requests to HTTPS instead of closing the connection.</summary>
internal static partial class HttpsRedirect
{
    private const byte TlsHandshake = 0x16;
    private const int MaxHeadLength = 8 * 1024;

    /// <summary>The same timeout that Kestrel uses for a TLS handshake.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    public static async Task InvokeAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        if (await IsTlsAsync(connection))
            await next(connection);
    }

    /// <returns>False if the client was answered, or sent no data.</returns>
    private static async Task<bool> IsTlsAsync(ConnectionContext connection)
    {
        using var timeoutCts = CancellationTokenSource.CreateLinkedTokenSource(connection.ConnectionClosed);
        timeoutCts.CancelAfter(Timeout);
        var input = connection.Transport.Input;
        try
        {
            var read = await input.ReadAsync(timeoutCts.Token);
            if (read.Buffer.IsEmpty || read.Buffer.FirstSpan[0] == TlsHandshake)
            {
                input.AdvanceTo(read.Buffer.Start);
                return true;
            }

            while (
                !read.IsCompleted
                && read.Buffer.Length < MaxHeadLength
                && !Encoding.ASCII.GetString(read.Buffer).Contains("\r\n\r\n", StringComparison.Ordinal)
            )
            {
                input.AdvanceTo(read.Buffer.Start, read.Buffer.End);
                read = await input.ReadAsync(timeoutCts.Token);
            }

            var head = Encoding.ASCII.GetString(read.Buffer);
            input.AdvanceTo(read.Buffer.End);
            await connection.Transport.Output.WriteAsync(
                Encoding.ASCII.GetBytes(BuildResponse(head)),
                timeoutCts.Token
            );
        }
        catch (OperationCanceledException) when (timeoutCts.IsCancellationRequested)
        {
            connection.Abort();
        }
        catch (Exception ex) when (ex is ConnectionResetException or ConnectionAbortedException)
        {
            // Scanners and load balancers check whether the port is open and then disconnect. The budget ends others.
        }

        return false;
    }

    private static string BuildResponse(string head) =>
        RequestRegex().Match(head) is { Success: true } request && HostRegex().Match(head) is { Success: true } host
            ? $"HTTP/1.1 307 Temporary Redirect\r\nLocation: https://{host.Groups[1].Value}{request.Groups[1].Value}\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"
            : "HTTP/1.1 400 Bad Request\r\nContent-Length: 0\r\nConnection: close\r\n\r\n";

    [GeneratedRegex(@"\A[A-Z]+ (/[!-~]*) HTTP/1\.[01]\r\n", RegexOptions.CultureInvariant)]
    private static partial Regex RequestRegex();

    [GeneratedRegex(@"\r\nHost: *([A-Za-z0-9.:\[\]-]+) *\r\n", RegexOptions.CultureInvariant | RegexOptions.IgnoreCase)]
    private static partial Regex HostRegex();
}
