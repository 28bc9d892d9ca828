using Gantry.Client;
using Gantry.Model.Api;
using Gantry.Model.Deployments;

namespace Gantry.Web.Client;

/// <summary>Keeps the lists that many pages share. Each is watched from its first use on, so a page loads only what it shows.</summary>
public sealed class ClusterStateCache(GantryApiClient api, ServerConnection server, TimeProvider time) : IDisposable
{
    /// <summary>Slow pages render less often, which leaves time to process updates and user input.</summary>
    private const int TimesRendering = 4;

    private static readonly TimeSpan Burst = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _stopCts = new();
    private bool _isAnnounced;
    private TimeSpan _pause = Burst;

    /// <summary>Raised when a list changes, so that pages render again.</summary>
    public event Action? Changed;

    public LiveList<StackItem> Stacks => field ??= Follow(WatchableApiLists.Stacks, _stopCts.Token);

    public LiveList<ServiceSummary> Services => field ??= Follow(WatchableApiLists.Services, _stopCts.Token);

    public LiveList<TaskItem> Tasks => field ??= Follow(WatchableApiLists.Tasks, _stopCts.Token);

    public LiveList<Deployment> Deployments => field ??= Follow(WatchableApiLists.Deployments, _stopCts.Token);

    /// <summary>Never loaded for a user with roles only in single stacks: each forbidden request would leave an event.</summary>
    public LiveList<NodeItem> Nodes =>
        field ??= server.MaySeeCluster ? Follow(WatchableApiLists.Nodes, _stopCts.Token) : new(WatchableApiLists.Nodes);

    /// <summary>Whether the stacks, services and tasks are known. Asking starts all three at once.</summary>
    public bool HasApplications => Stacks.IsLoaded & Services.IsLoaded & Tasks.IsLoaded;

    /// <summary>Returns the update of a stack that is running, or else its last deploy or rollback; null if none is on record.</summary>
    public Deployment? FindLastRelease(string stack) =>
        Deployments
            .Items.Where(deployment => deployment.Stack == stack)
            .Where(deployment =>
                deployment
                    is { Kind: DeploymentTrigger.Deploy or DeploymentTrigger.Rollback }
                        or { State: DeploymentState.Running, Kind: not DeploymentTrigger.Scale }
            )
            .MaxBy(deployment => deployment.CreatedAt);

    /// <summary>Returns a list that is kept up to date until it is cancelled.</summary>
    public LiveList<T> Follow<T>(WatchableApiList<T> resource, CancellationToken ct)
        where T : class
    {
        var list = new LiveList<T>(resource);
        _ = FollowAsync(list, ct);
        return list;
    }

    public void Dispose()
    {
        _stopCts.Cancel();
        _stopCts.Dispose();
    }

    private async Task FollowAsync<T>(LiveList<T> list, CancellationToken ct)
        where T : class
    {
        while (!ct.IsCancellationRequested)
        {
            using var watchCts = CancellationTokenSource.CreateLinkedTokenSource(ct, api.ReadsAborted);
            try
            {
                await foreach (var change in api.WatchAsync(list.Resource, watchCts.Token))
                {
                    server.Report(list, failure: null);
                    list.Apply(change);
                    _ = AnnounceAsync();
                }
            }
            catch (ApiException ex) when (!ex.IsUnanswered)
            {
                list.MarkRejected();
                server.Report(list, ex);
                _ = AnnounceAsync();
            }
            catch (Exception)
            {
                // Boundary: the server restarted, the machine slept or changed its network. Browsers report that in
                // many ways, and a list that is not followed any more would look as if nothing happened.
            }

            await Task.Delay(RetryDelay, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        server.Report(list, failure: null);
    }

    /// <summary>Batches change notifications, so that a deploy of many tasks does not keep the page busy.</summary>
    private async Task AnnounceAsync()
    {
        if (_isAnnounced)
            return;

        _isAnnounced = true;
        await Task.Delay(_pause, time);
        _isAnnounced = false;
        var begin = time.GetTimestamp();
        Changed?.Invoke();
        var elapsed = time.GetElapsedTime(begin);
        _pause = elapsed > Burst ? elapsed * TimesRendering : Burst;
    }
}
