using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Gantry.Nodes.Http;

/// <summary>Services, middleware and routes without a listener, so that they can be replaced behind open connections.</summary>
internal sealed class RequestPipeline : IAsyncDisposable
{
    private readonly WebApplication _app;
    private readonly RequestDelegate _pipeline;

    public RequestPipeline(ILoggerFactory logs, Action<IServiceCollection> addServices, Action<WebApplication> map)
    {
        _app = WebApplications.Build(logs, _ => { }, addServices);
        _app.UseRouting();
        map(_app);
        _pipeline = _app.UseEndpoints(_ => { }).Build();
    }

    public IServiceProvider Services => _app.Services;

    /// <summary>Cancelled by <see cref="EndStreams"/>.</summary>
    public CancellationToken Stopping => _app.Lifetime.ApplicationStopping;

    public Task InvokeAsync(HttpContext http)
    {
        http.RequestServices = Services;
        return _pipeline(http);
    }

    /// <summary>Aborts the responses that would never end. Their clients reconnect.</summary>
    public void EndStreams() => _app.Lifetime.StopApplication();

    public ValueTask DisposeAsync() => _app.DisposeAsync();
}
