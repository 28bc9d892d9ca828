using Gantry.Model.Services;

namespace Gantry.Worker.Probes;

/// <summary>Tells a web server whose health check fails from one that hangs.</summary>
internal static class HttpLivenessProbe
{
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(3);

    /// <summary>
    /// Whether a port answers <c>GET /</c> with any status, and none keeps the request waiting: a port for metrics often
    /// outlives a deadlock. A database gets no request.
    /// </summary>
    /// <param name="ports">The ports on which the container listens.</param>
    /// <param name="served">If there are any, only these are asked. The port of a debugger, for example, never answers.</param>
    public static async Task<bool> AnswersAsync(
        string address,
        IReadOnlyCollection<int> ports,
        IReadOnlyCollection<int> served,
        TimeProvider time,
        CancellationToken ct
    )
    {
        if (ports.Any(port => DatabasePorts.FindName(port) is not null))
            return false;
        using var http = ProbeRunner.CreateHttpClient();
        using var timeoutCts = new CancellationTokenSource(ResponseTimeout, time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(ct, timeoutCts.Token);
        try
        {
            return (
                await Task.WhenAll((served.Count > 0 ? ports.Intersect(served) : ports).Select(IsHttpAsync))
            ).Contains(true);
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            return false;
        }

        async Task<bool> IsHttpAsync(int port)
        {
            try
            {
                using var response = await http.GetAsync(
                    new UriBuilder("http", address, port).Uri,
                    HttpCompletionOption.ResponseHeadersRead,
                    linkedCts.Token
                );
                return true;
            }
            catch (HttpRequestException)
            {
                return false;
            }
        }
    }
}
