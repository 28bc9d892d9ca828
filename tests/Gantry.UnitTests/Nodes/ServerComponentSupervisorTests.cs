using Gantry.Nodes.Components;
using Gantry.UnitTests.Cli;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gantry.UnitTests.Nodes;

public sealed class ServerComponentSupervisorTests
{
    [Fact]
    public async Task A_failed_component_is_reported_and_restarted()
    {
        using var stopping = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        var log = new ToldErrors();
        using var part = new Frail(breaks: 2);

        var retained = new ServerComponentSupervisor(
            new EagerTime(ServerComponentSupervisor.RestartDelay),
            log
        ).SuperviseAsync(part, stopping.Token);
        await part.Works.WaitAsync(stopping.Token);
        Assert.False(retained.IsCompleted);
        await stopping.CancelAsync();
        await retained;

        Assert.Equal(["Frail: break 1", "Frail: break 2"], log.Told);
    }

    [Fact]
    public async Task A_completed_component_is_not_restarted()
    {
        var log = new ToldErrors();
        using var part = new Frail(breaks: 0) { EndsAtOnce = true };

        await new ServerComponentSupervisor(new EagerTime(ServerComponentSupervisor.RestartDelay), log).SuperviseAsync(
            part,
            TestContext.Current.CancellationToken
        );

        Assert.Empty(log.Told);
    }

    private sealed class Frail(int breaks) : BackgroundService
    {
        private readonly TaskCompletionSource _works = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private int _starts;

        public bool EndsAtOnce { get; init; }

        public Task Works => _works.Task;

        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            if (++_starts <= breaks)
                throw new InvalidOperationException($"break {_starts}");
            _works.SetResult();
            if (!EndsAtOnce)
                await Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, stoppingToken);
        }
    }

    private sealed class ToldErrors : ILogger<ServerComponentSupervisor>
    {
        public List<string> Told { get; } = [];

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        ) => Told.Add($"{formatter(state, null).Split(' ')[0]}: {exception?.Message}");
    }
}
