using System.Collections.Concurrent;
using System.Net;
using Gantry.Model.Api;
using Gantry.Model.Notifications;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Gantry.SimulatedTests.Simulation;

/// <summary>The webhook of a <see cref="TestCluster"/>. Every manager reaches it.</summary>
internal sealed class AlertReceiver : IAsyncDisposable
{
    private readonly ConcurrentQueue<Notification> _received = [];
    private readonly WebApplication _app;

    private AlertReceiver()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, port: 0));
        _app = builder.Build();
        _app.Run(async http =>
        {
            if (HttpMethods.IsGet(http.Request.Method))
                Heartbeats++;
            else if (RefusesMessages)
                http.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
            else
                await ReceiveAsync(http);
        });
    }

    public int Heartbeats { get; private set; }

    public bool RefusesMessages { get; set; }

    /// <summary>The messages that it always answers with status 400.</summary>
    public Predicate<Notification> IsInvalid { get; set; } = _ => false;

    /// <summary>Without the repetitions that delivery allows.</summary>
    public List<Notification> Messages => [.. _received.DistinctBy(message => message.Id)];

    /// <summary>Each message as <c>KIND SUBJECT</c>, after <c>over</c> if it resolves an alert.</summary>
    public List<string> Keys =>
        Messages.ConvertAll(message => $"{(message.IsResolved ? "over " : "")}{message.Alert.GetKey()}");

    public List<Alert> Open =>
        [
            .. Messages
                .GroupBy(message => message.Alert.GetKey())
                .Select(group => group.Last())
                .Where(last => !last.IsResolved)
                .Select(last => last.Alert),
        ];

    public static async Task<AlertReceiver> StartAsync(TestCluster cluster)
    {
        var receiver = new AlertReceiver();
        await receiver._app.StartAsync(TestContext.Current.CancellationToken);
        await cluster.RunAsync($"notification add ops {receiver._app.Urls.Single()}");
        return receiver;
    }

    /// <summary>Adds a heartbeat channel, and waits for its first request.</summary>
    public async Task AddHeartbeatAsync(TestCluster cluster)
    {
        await cluster.RunAsync($"notification add pulse {_app.Urls.Single()} --type heartbeat");
        await cluster.AdvanceUntilAsync(() => Heartbeats > 0);
    }

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    private async Task ReceiveAsync(HttpContext http)
    {
        var message = await http.Request.ReadFromJsonAsync(ApiJsonContext.Default.Notification, http.RequestAborted);
        if (IsInvalid(message!))
            http.Response.StatusCode = StatusCodes.Status400BadRequest;
        else
            _received.Enqueue(message!);
    }
}
