using Gantry.Cli.Client;
using Gantry.Model.Ids;
using Gantry.Nodes.Platform;
using Gantry.Nodes.Roles;
using Gantry.Worker.Upgrades;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gantry.SimulatedTests.Simulation;

/// <summary>One run of <c>gantry server</c> or <c>gantry worker</c> on a <see cref="TestNode"/>.</summary>
/// <param name="log">Receives each entry of the process's log.</param>
internal sealed class SimulatedProcess(
    SimulatedTransport transport,
    string binary,
    TimeProvider time,
    Action<LogLevel, string, Exception?> log
) : INodeProcess, ILoggerFactory
{
    private readonly CancellationTokenSource _stopping = new();

    public string Version => ProductVersion.Text;

    public bool IsOnTrial => new BinaryPaths(binary).IsOnTrial;

    public bool IsReady { get; private set; }

    /// <summary>Completes when the process has ended, with its error if it has failed.</summary>
    public Task Exit { get; private set; } = Task.CompletedTask;

    public bool IsRunning => !Exit.IsCompleted && !_stopping.IsCancellationRequested;

    public void Start(NodeRunner node) => Exit = Task.Run(() => node.RunAsync(_stopping.Token));

    /// <summary>Sends SIGTERM.</summary>
    public void Terminate() => _stopping.Cancel();

    /// <summary>Threads cannot be killed, so the node stops in order, but nobody hears from it any more.</summary>
    public void Kill()
    {
        transport.Kill();
        Terminate();
    }

    public Task NotifyReadyAsync()
    {
        IsReady = true;
        return Task.CompletedTask;
    }

    // Tests use the control socket, which needs no token.
    public void SaveAdminToken(string token, string authority) { }

    public Task ServeWebUiAsync(HttpContext http, RequestDelegate next) => next(http);

    public IReadOnlyList<BackgroundService> CreateApiClients() => [];

    public NodeUpgrader CreateUpgrader(Func<CancellationToken, Task<bool>> isHealthy) =>
        new(
            new BinaryPaths(binary),
            isHealthy,
            _ => throw new NotSupportedException("A simulated node cannot run another binary."),
            Terminate,
            time
        );

    // A simulated node that is killed still stops in order, and so ends its pauses.
    public Task KeepDnsFallbackAsync(
        NodeId node,
        Func<bool> isNeeded,
        Func<Task> getChange,
        CancellationToken stopping
    ) => Task.CompletedTask;

    public IDisposable? StartPauseWatchdog(IReadOnlyList<string> containers, TimeSpan timeout) => null;

    // Simulated containers have no processes. The engine's events report their exits.
    public void WatchExit(int pid, Action onEnded) { }

    public ILogger CreateLogger(string categoryName) =>
        new Logger(
            categoryName.StartsWith("Gantry", StringComparison.Ordinal) ? LogLevel.Information : LogLevel.Error,
            transport,
            log
        );

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public void Dispose() => _stopping.Dispose();

    private sealed class Logger(
        LogLevel minimum,
        SimulatedTransport transport,
        Action<LogLevel, string, Exception?> log
    ) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= minimum && !transport.IsKilled;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        )
        {
            if (IsEnabled(logLevel))
                log(logLevel, formatter(state, exception), exception);
        }
    }
}
