using System.Collections.Concurrent;
using System.Net.Sockets;
using Gantry.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Logging;

namespace Gantry.SystemTests.Testing;

/// <summary>An HTTP server on loopback that records the requests which it accepts. It never answers <c>/slow</c>.</summary>
internal sealed class WebhookReceiver : IAsyncDisposable
{
    private readonly ConcurrentQueue<ReceivedRequest> _accepted = new();
    private readonly WebApplication _app;

    /// <param name="socket">A bound socket to listen on instead.</param>
    public WebhookReceiver(Socket? socket = null)
    {
        Url = $"http://{socket?.LocalEndPoint?.ToString() ?? $"127.0.0.1:{Ports.FindFree()}"}";
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls(Url);
        if (socket is not null)
            builder.WebHost.UseSockets(sockets => sockets.CreateBoundListenSocket = _ => socket);
        _app = builder.Build();
        _app.Run(async http =>
        {
            if (http.Request.Path == "/slow")
                await Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, _app.Lifetime.ApplicationStopping);
            using var reader = new StreamReader(http.Request.Body);
            var headers = http.Request.Headers.ToDictionary(
                h => h.Key,
                h => $"{h.Value}",
                StringComparer.OrdinalIgnoreCase
            );
            var request = new ReceivedRequest(
                $"{http.Request.Path}",
                headers,
                await reader.ReadToEndAsync(http.RequestAborted)
            );
            if ((http.Response.StatusCode = Status) == 200)
                _accepted.Enqueue(request);
        });
    }

    public string Url { get; }

    public int Status { get; set; } = 200;

    public Task StartAsync(CancellationToken ct) => _app.StartAsync(ct);

    public List<ReceivedRequest> List(string path) => [.. _accepted.Where(request => request.Path == path)];

    public async ValueTask DisposeAsync()
    {
        await _app.StopAsync();
        await _app.DisposeAsync();
    }
}

internal sealed record ReceivedRequest(string Path, IReadOnlyDictionary<string, string> Headers, string Body);
