using System.Net;
using Gantry.Ingress.Forwarding;
using Gantry.Ingress.Routing;
using Gantry.Model.Ingress;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Gantry.UnitTests.Ingress;

/// <summary>Which requests count as errors of a service, and as those of a task.</summary>
public sealed class RequestCountTests : IAsyncLifetime
{
    private readonly IngressRouteTableBuilder _tables = new(TimeProvider.System);
    private readonly ServiceRequestCounters _counters = new(TimeProvider.System);
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly WebApplication _ingress = IngressTestHost.CreateServer(IPAddress.Loopback);
    private readonly WebApplication _task = IngressTestHost.CreateServer(IPAddress.Loopback);
    private readonly TaskCompletionSource _isWaiting = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly SemaphoreSlim _handled = new(0);
    private readonly RequestHandler _handler;

    public RequestCountTests()
    {
        _handler = IngressTestHost.CreateHandler(_ingress, _counters);
        _ingress.Run(async http =>
        {
            await _handler.HandleAsync(http);
            _handled.Release();
        });
        _task.Run(AnswerAsync);
    }

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private IngressRoute Route => new(new Uri(_task.Urls.First()).Port);

    public async ValueTask InitializeAsync() => await Task.WhenAll(_ingress.StartAsync(Ct), _task.StartAsync(Ct));

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await _ingress.DisposeAsync();
        await _task.DisposeAsync();
        _tables.Dispose();
        _handled.Dispose();
    }

    [Fact]
    public async Task Only_status_500_and_above_is_an_error()
    {
        Use(Route, "127.0.0.1");

        foreach (var status in (int[])[200, 404, 500, 503])
            Assert.Equal(status, await GetAsync($"/{status}"));

        Assert.Equal((2, new RequestCount(4, 2)), ReadCounts());
    }

    [Fact]
    public async Task Maintenance_is_no_error()
    {
        Use(Route with { Maintenance = "Back soon." }, "127.0.0.1");

        Assert.Equal(503, await GetAsync("/200"));

        Assert.Equal((0, new RequestCount()), ReadCounts());
    }

    [Fact]
    public async Task A_request_that_its_client_cancels_is_no_error()
    {
        Use(Route, "127.0.0.1");
        using var leaveCts = new CancellationTokenSource();
        var request = _http.GetAsync(new Uri($"{_ingress.Urls.First()}/never"), leaveCts.Token);
        await _isWaiting.Task.WaitAsync(Ct);

        await leaveCts.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => request);
        await _handled.WaitAsync(Ct);
        Assert.Equal((0, new RequestCount()), ReadCounts());
        Assert.True(_tables.ReadTraffic() is [{ Connections: 1, HasAnswered: false }]);
    }

    [Fact]
    public async Task A_task_that_does_not_listen_fails_no_request()
    {
        Use(Route, "127.0.0.1", "127.0.0.2");

        int[] statuses = [await GetAsync("/200"), await GetAsync("/200")];

        Assert.Equal([200, 200], statuses);
        Assert.Equal((0, new RequestCount(2, 0)), ReadCounts());
        Assert.Equal(
            ["127.0.0.1"],
            _tables.ReadTraffic().Where(task => task.HasAnswered || task.Connections > 0).Select(task => task.Address)
        );
    }

    private async Task AnswerAsync(HttpContext http)
    {
        if (int.TryParse(http.Request.Path.Value.AsSpan(1), out var status))
        {
            http.Response.StatusCode = status;
            return;
        }

        _isWaiting.SetResult();
        await Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, http.RequestAborted);
    }

    private void Use(IngressRoute route, params string[] tasks)
    {
        var config = new IngressConfig([new IngressBackendService("shop", "web", [route], tasks)]);
        _handler.Use(_tables.Build(config), config);
    }

    private async Task<int> GetAsync(string path)
    {
        using var response = await _http.GetAsync(new Uri(_ingress.Urls.First() + path), Ct);
        await _handled.WaitAsync(Ct);
        return (int)response.StatusCode;
    }

    private (long ServiceErrors, RequestCount Tasks) ReadCounts() =>
        (_counters.Totals.Single().Failures, RequestCount.Sum(_tables.ReadTraffic().SelectMany(task => task.Visitors)));
}
