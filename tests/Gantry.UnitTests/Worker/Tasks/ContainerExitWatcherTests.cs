using System.Diagnostics;
using Gantry.Worker.Tasks;

namespace Gantry.UnitTests.Worker.Tasks;

public sealed class ContainerExitWatcherTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Only_processes_that_have_exited_are_reported()
    {
        using var exits = new ContainerExitWatcher();
        using var one = Process.Start("sleep", "1000");
        using var other = Process.Start("sleep", "1000");
        var (oneEnded, otherEnded) = (NewSignal(), NewSignal());
        exits.Watch(one.Id, oneEnded.SetResult);
        exits.Watch(other.Id, otherEnded.SetResult);

        one.Kill();
        await oneEnded.Task.WaitAsync(TimeSpan.FromSeconds(20), Ct);
        Assert.False(otherEnded.Task.IsCompleted);

        other.Kill();
        await otherEnded.Task.WaitAsync(TimeSpan.FromSeconds(20), Ct);
    }

    [Fact]
    public async Task Containers_that_start_at_the_same_moment_are_all_reported()
    {
        for (var round = 0; round < 100; round++)
        {
            using var exits = new ContainerExitWatcher();
            using var process = Process.Start("sleep", "1000");
            using var barrier = new Barrier(2);
            TaskCompletionSource[] signals = [NewSignal(), NewSignal()];

            await Task.WhenAll(
                signals.Select(signal =>
                    Task.Run(
                        () =>
                        {
                            barrier.SignalAndWait(Ct);
                            exits.Watch(process.Id, signal.SetResult);
                        },
                        Ct
                    )
                )
            );
            process.Kill();

            await Task.WhenAll(signals.Select(signal => signal.Task)).WaitAsync(TimeSpan.FromSeconds(20), Ct);
        }
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
