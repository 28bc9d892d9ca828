using Gantry.Cli.Client;
using Gantry.Cli.Output.Progress;
using Gantry.Client.Routes;
using Gantry.Model.Deployments;
using Gantry.Model.Ids;

namespace Gantry.Cli.Commands.Apps.Deployments;

/// <summary>Follows one deployment until it has finished, and reconnects if the connection breaks.</summary>
internal sealed class DeploymentMonitor(ApiClient api, TimeProvider time)
{
    private static readonly TimeSpan RedrawInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>Called once, when the new versions serve and the watch begins.</summary>
    public Func<Deployment, Task> OnLive { get; init; } = _ => Task.CompletedTask;

    /// <summary>Asked while the deployment is watched.</summary>
    public Func<bool> LeavesWatch { get; init; } = () => false;

    /// <param name="onSeen">Called with every state, so that a caller who cancels knows the last one.</param>
    /// <returns>The last state: finished, unless the user has left the watch, or the server ended the stream early.</returns>
    public async Task<Deployment> RunAsync(
        DeploymentId id,
        IProgressView view,
        Action<Deployment> onSeen,
        CancellationToken ct
    )
    {
        Deployment? last = null;
        var wasLive = false;
        var request = DeploymentApi.Get.Bind(id.ToString());
        using var reading = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var events = new ServerSentEventReader(api, time)
            .ReadAsync<Deployment>(request, reading.Token)
            .GetAsyncEnumerator(reading.Token);
        var step = events.MoveNextAsync().AsTask();
        try
        {
            while (await WaitForNextEventAsync(step, view, last?.IsWatched() is true, ct))
            {
                var update = events.Current;
                step = events.MoveNextAsync().AsTask();
                if (update.Change?.Item is not { } deployment)
                    continue;
                last = deployment;
                onSeen(deployment);
                view.Show(deployment);
                if (deployment.State is not DeploymentState.Running || deployment.NeedsUser)
                    break;
                if (deployment.IsWatched() && !wasLive)
                    await OnLive(deployment);
                wasLive |= deployment.IsWatched();
            }
        }
        finally
        {
            view.Finish();
            await reading.CancelAsync();

            // The iterator cannot be disposed while it is still reading.
            await step.ContinueWith(
                static _ => { },
                CancellationToken.None,
                TaskContinuationOptions.None,
                TaskScheduler.Default
            );
            await events.DisposeAsync();
        }

        return last ?? await api.CallAsync(request, ct);
    }

    // Between events only the elapsed time changes.
    private async Task<bool> WaitForNextEventAsync(
        Task<bool> step,
        IProgressView view,
        bool isWatched,
        CancellationToken ct
    )
    {
        while (view.ShowsElapsed && !step.IsCompleted)
        {
            if (isWatched && LeavesWatch())
                return false;
            if (await Task.WhenAny(step, Task.Delay(RedrawInterval, time, ct)) != step)
                view.Tick();
            ct.ThrowIfCancellationRequested();
        }

        return await step;
    }
}
