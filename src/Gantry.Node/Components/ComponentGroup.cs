using Gantry.Manager.Leadership;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gantry.Nodes.Components;

/// <summary>Runs parts of a node, each with restarts, until disposed.</summary>
internal sealed class ComponentGroup : IAsyncDisposable
{
    /// <summary>Maximum time to stop one part. The service manager should not have to wait, and no container depends on it.</summary>
    public static readonly TimeSpan ShutdownTimeout = TimeSpan.FromMilliseconds(1500);

    private readonly TimeProvider _time;
    private readonly CancellationTokenSource _running = new();
    private readonly IReadOnlyList<BackgroundService> _components;
    private readonly List<Task> _runs;

    public ComponentGroup(
        IReadOnlyList<BackgroundService> components,
        IEnumerable<LeaderLoop> loops,
        TimeProvider time,
        ILoggerFactory logs,
        Action<string>? onFailure = null
    )
    {
        var supervisor = new ServerComponentSupervisor(time, logs.CreateLogger<ServerComponentSupervisor>())
        {
            OnFailure = onFailure,
        };
        (_components, _time) = (components, time);
        _runs =
        [
            .. loops.Select(loop =>
            {
                loop.OnFailure = onFailure;
                return loop.RunAsync(_running.Token);
            }),
            .. components.Select(component => supervisor.SuperviseAsync(component, _running.Token)),
        ];
    }

    public async ValueTask DisposeAsync()
    {
        using var timeout = new CancellationTokenSource(ShutdownTimeout, _time);
        await _running.CancelAsync();
        await Task.WhenAll([.. _components.Select(component => component.StopAsync(timeout.Token)), .. _runs])
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _running.Dispose();
    }
}
