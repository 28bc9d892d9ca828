using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Mapping;

namespace Gantry.Worker.Tasks;

/// <summary>Tells a container that was stopped from one that has finished its work. Both may exit with code 0.</summary>
internal sealed class InterruptionDetector(IEngine engine, TimeProvider time)
{
    /// <summary>SIGHUP, SIGUSR1 and SIGUSR2 tell a program to reload its files.</summary>
    private static readonly string[] ReloadSignals = ["1", "10", "12"];

    private volatile bool _isSignalled;

    /// <summary>Records a <c>kill</c> event of the engine. Thread-safe.</summary>
    public void RecordSignal(string? number) => _isSignalled |= !ReloadSignals.Contains(number);

    public void RecordRestart() => _isSignalled = false;

    /// <summary>Adds to an exited container whether something else has stopped it.</summary>
    public async Task<ObservedTaskContainer> DescribeAsync(ObservedTaskContainer container, CancellationToken ct)
    {
        if (container.Phase != ContainerPhase.Exited)
            return container;
        var endedWithEngine = await FindEngineStartAsync(ct) > container.StartedAt;
        return container with
        {
            EndedWithEngine = endedWithEngine,
            IsInterrupted = container.ExitCode == 0 && (_isSignalled || endedWithEngine),
        };
    }

    // Events do not survive a restart of the engine. It creates its default network anew, unless containers kept running.
    private async Task<DateTimeOffset?> FindEngineStartAsync(CancellationToken ct)
    {
        try
        {
            // After the clock was set back, every container would seem older than the engine.
            var created = (await engine.Networks.InspectAsync("bridge", ct)).Created;
            return created <= time.GetUtcNow() ? created : null;
        }
        catch (EngineException ex) when (ex.IsNotFound)
        {
            return null;
        }
    }
}
