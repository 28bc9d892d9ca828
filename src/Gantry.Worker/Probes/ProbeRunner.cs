using System.Net;
using System.Net.Sockets;
using System.Text;
using Gantry.Model.Services;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Docker.Wire;
using Gantry.Worker.Networking;

namespace Gantry.Worker.Probes;

/// <summary>
/// Runs a single probe against a container: HTTP, TCP, or a command inside it. Failures are results, not exceptions.
/// </summary>
internal sealed class ProbeRunner(IEngine engine, IHostNetwork network, TimeProvider time) : IDisposable
{
    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(5);

    /// <summary>In a shared network, the port may be that of another program. This is the default <c>start_interval</c>.</summary>
    private static readonly TimeSpan StartInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ListenPollInterval = TimeSpan.FromMilliseconds(100);

    private readonly HttpClient _http = CreateHttpClient();
    private readonly CommandProbe _commands = new(engine, time);

    /// <summary>
    /// Waits until a new container listens on a port. A check that comes before the program can break
    /// it: RabbitMQ's creates the cookie file as root.
    /// </summary>
    /// <param name="interval">
    /// Ends the wait. The engine would check by then, but each pause restarts its timer, so it may never do so.
    /// </param>
    public async Task WaitForStartAsync(ObservedTaskContainer container, TimeSpan? interval, CancellationToken ct)
    {
        var start = time.GetTimestamp();
        while (
            !network.IsListening(container.Pid)
            || (container.SharesNetwork && time.GetElapsedTime(start) < StartInterval)
        )
        {
            if (time.GetElapsedTime(start) >= interval)
                return;
            await Task.Delay(ListenPollInterval, time, ct);
        }
    }

    /// <param name="address">The container's address in its service's network; null while it has none.</param>
    public async Task<ProbeResult> RunAsync(
        HealthProbe probe,
        ObservedTaskContainer container,
        string? address,
        CancellationToken ct
    )
    {
        var timeout = probe.Timeout is { Ticks: > 0 } specified ? specified : DefaultTimeout;
        using var timeoutCts = new CancellationTokenSource(timeout, time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(ct, timeoutCts.Token);
        try
        {
            return probe.Kind switch
            {
                HealthProbeType.Command => await _commands.ExecuteAsync(
                    new CreateExecRequest(probe.Command ?? []),
                    container.Id,
                    linkedCts.Token
                ),
                HealthProbeType.Unrecognized => ProbeResult.CreateFailed(
                    "The worker on this node does not support this type of probe. Upgrade Gantry on the node."
                ),
                HealthProbeType.Http or HealthProbeType.Tcp when address is null => ProbeResult.CreateFailed(
                    "The container has no IP address on its network yet."
                ),
                HealthProbeType.Http => await ProbeHttpAsync(probe, address ?? "", linkedCts.Token),
                HealthProbeType.Tcp => await ProbeTcpAsync(probe, address ?? "", linkedCts.Token),
                _ => throw new ArgumentOutOfRangeException(nameof(probe), probe.Kind, "Unexpected type of probe."),
            };
        }
        catch (OperationCanceledException) when (timeoutCts.IsCancellationRequested && !ct.IsCancellationRequested)
        {
            return ProbeResult.CreateFailed($"No response within {timeout.TotalSeconds:0.###} s.");
        }
        catch (EngineException ex)
            when (ex.Failure is EngineFailureReason.Unreachable or EngineFailureReason.DeadlinePassed)
        {
            return ProbeResult.CreateUnknown(ex.Message);
        }
        catch (EngineException ex) when (ex.IsConflict)
        {
            // The container is paused or has ended, and the event has not arrived yet.
            return ProbeResult.CreateUnknown(ex.Message);
        }
        catch (Exception ex)
            when (ex is HttpRequestException or SocketException or IOException or EngineException or UriFormatException)
        {
            return ProbeResult.CreateFailed(ex.Message);
        }
    }

    // A new connection each time: an open one does not prove that the server still accepts connections. No proxy, and
    // redirects are not followed, because they may lead to something other than this container.
    public static HttpClient CreateHttpClient() =>
        new(
            new SocketsHttpHandler
            {
                AllowAutoRedirect = false,
                UseProxy = false,
                UseCookies = false,
                PooledConnectionLifetime = TimeSpan.Zero,
                MaxResponseHeadersLength = 16,
                ActivityHeadersPropagator = null,
            }
        )
        {
            Timeout = Timeout.InfiniteTimeSpan,
            DefaultRequestHeaders = { { "User-Agent", "gantry-probe" }, { "Connection", "close" } },
        };

    public void Dispose() => _http.Dispose();

    private async Task<ProbeResult> ProbeHttpAsync(HealthProbe probe, string address, CancellationToken ct)
    {
        using var request = new HttpRequestMessage(
            HttpMethod.Get,
            new Uri($"http://{address}:{probe.Port}{probe.Path}")
        );
        using var response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, ct);
        if ((int)response.StatusCode is >= 200 and < 400)
            return ProbeResult.Passed;
        return ProbeResult.CreateFailed(
            $"HTTP {(int)response.StatusCode} {response.ReasonPhrase}\n{await ReadBodyPrefixAsync(response, ct)}".Trim()
        );
    }

    private static async Task<string> ReadBodyPrefixAsync(HttpResponseMessage response, CancellationToken ct)
    {
        await using var body = await response.Content.ReadAsStreamAsync(ct);
        var bytes = new byte[ProbeResult.OutputLimitBytes];
        var count = await body.ReadAtLeastAsync(bytes, bytes.Length, throwOnEndOfStream: false, ct);
        return Encoding.UTF8.GetString(bytes, 0, count);
    }

    private static async Task<ProbeResult> ProbeTcpAsync(HealthProbe probe, string address, CancellationToken ct)
    {
        var target = new IPEndPoint(IPAddress.Parse(address), probe.Port);
        using var socket = new Socket(target.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(target, ct);
        return ProbeResult.Passed;
    }
}

/// <summary>The result of a single probe.</summary>
/// <param name="HasPassed">
/// Null when the probe could not run (the engine is down), which says nothing about the container.
/// </param>
/// <param name="Output">The probe's output, for display; at most <see cref="OutputLimitBytes"/>.</param>
internal sealed record ProbeResult(bool? HasPassed, string Output)
{
    public const int OutputLimitBytes = 4096;

    public static readonly ProbeResult Passed = new(HasPassed: true, "");

    public static ProbeResult CreateFailed(string output) => new(HasPassed: false, Truncate(output));

    public static ProbeResult CreateUnknown(string reason) => new(HasPassed: null, Truncate(reason));

    // Cutting within a character leaves a replacement character at the end.
    private static string Truncate(string text) =>
        Encoding.UTF8.GetByteCount(text) <= OutputLimitBytes
            ? text
            : Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(text), 0, OutputLimitBytes - 3).TrimEnd('\uFFFD');
}
