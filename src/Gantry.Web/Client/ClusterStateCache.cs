using System.Net;
using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Deployments;
using Gantry.Model.Tasks;
using Gantry.Model.Users;

namespace Gantry.Web.Client;

/// <summary>
/// Caches the current cluster state for all pages, using a few watch streams that reconnect when they end.
/// </summary>
public sealed class ClusterStateCache(GantryApiClient api, TimeProvider time) : IDisposable
{
    /// <summary>The message that node pages show if <see cref="MaySeeNodes"/> is false.</summary>
    public const string NodesAreHidden = "You may see single stacks, not the machines they run on.";

    /// <summary>The time reserved for the browser to paint the overview before the page loads the rest.</summary>
    public static readonly TimeSpan FirstPaint = TimeSpan.FromMilliseconds(30);

    private static readonly TimeSpan Burst = TimeSpan.FromMilliseconds(50);

    /// <summary>Slow pages render less often, which leaves time to process updates and user input.</summary>
    private const int TimesRendering = 4;
    private static readonly TimeSpan ShortInterruption = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan AgeRefreshInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _stopCts = new();
    private readonly Dictionary<object, string> _rejections = [];
    private bool _isAnnounced;
    private bool _hasShown;
    private TimeSpan _pause = Burst;
    private int _open;
    private bool _wasLost;
    private long _lastOpen = time.GetTimestamp();

    /// <summary>Raised when the state changes, so that pages render again.</summary>
    public event Action? Changed;

    /// <summary>Raised every few seconds, so that pages refresh relative times.</summary>
    public event Action? Ticked;

    public CallerItem? Me { get; private set; }

    public ServerStatus? System { get; private set; }

    /// <summary>
    /// The server was replaced by another version since the page was loaded: the page no longer fits it.
    /// </summary>
    public bool IsOutdated { get; private set; }

    public LiveList<StackItem> Stacks { get; } = new(WatchableApiLists.Stacks);

    public LiveList<ServiceSummary> Services { get; } = new(WatchableApiLists.Services);

    public LiveList<TaskItem> Tasks { get; } = new(WatchableApiLists.Tasks);

    public LiveList<NodeItem> Nodes { get; } = new(WatchableApiLists.Nodes);

    public LiveList<Deployment> Deployments { get; } = new(WatchableApiLists.Deployments);

    public LiveList<EventItem> Events { get; } = new(WatchableApiLists.ListEvents(stack: null));

    public IEnumerable<NodeItem> TroubledNodes => Nodes.Items.Where(n => n.Conditions.Count > 0);

    public IEnumerable<ServiceSummary> TroubledServices =>
        Services.Items.Where(s => s.Blocked is not null || s.State is "degraded" or ServiceTask.CrashLoop);

    /// <summary>The last deployment of each stack, if it failed.</summary>
    public IEnumerable<Deployment> FailedDeployments =>
        Deployments
            .Items.GroupBy(d => d.Stack)
            .Select(ofStack => ofStack.MaxBy(d => d.CreatedAt)!)
            .Where(d => d.State == DeploymentState.Failed);

    /// <summary>Whether enough is known to draw the overview.</summary>
    public bool HasOverview => Services.IsLoaded;

    /// <summary>
    /// Whether the nodes and deployments visible to the user are loaded too. Only then may a page report that there are
    /// no problems.
    /// </summary>
    public bool KnowsAllProblems => HasOverview && Deployments.IsLoaded && (Nodes.IsLoaded || !MaySeeNodes);

    public bool IsLoaded => HasOverview && Stacks.IsLoaded && Tasks.IsLoaded;

    /// <summary>
    /// False while the server is unreachable, so pages may be stale. Brief interruptions are ignored.
    /// </summary>
    public bool IsConnected => _open > 0 || time.GetElapsedTime(_lastOpen) < ShortInterruption;

    /// <summary>
    /// Why the server refuses a list that is shown, which would otherwise look empty; null if it refuses none.
    /// </summary>
    public string? Refusal => _rejections.Values.FirstOrDefault();

    /// <summary>False for users who have roles only in single stacks.</summary>
    public bool MaySeeNodes => Me is not { Role: null };

    /// <summary>Whether the user may deploy any stack.</summary>
    public bool MayDeploy => HasRole(Role.Deployer) || Me?.Stacks.Values.Any(role => role >= Role.Deployer) is true;

    /// <summary>Whether the user is not logged in, or the session has ended.</summary>
    public bool NeedsLogin { get; private set; }

    /// <param name="stack">The stack, or null for the whole cluster.</param>
    public bool HasRole(Role role, string? stack = null) =>
        Me is { } currentUser
        && (
            currentUser.Role >= role
            || (stack is not null && currentUser.Stacks.TryGetValue(stack, out var here) && here >= role)
        );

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

    public void Start()
    {
        Changed += FollowRest;
        _ = FollowAsync(Services, _stopCts.Token);
    }

    /// <summary>
    /// Watches the lists that the overview does not need immediately. Each list type takes a browser up to 100 ms to
    /// initialize.
    /// </summary>
    private void FollowRest()
    {
        if (!HasOverview)
            return;
        Changed -= FollowRest;
        _ = FollowRestAsync();
    }

    private async Task FollowRestAsync()
    {
        await Task.Delay(FirstPaint, time);
        _ = FollowAsync(Stacks, _stopCts.Token);
        _ = FollowAsync(Tasks, _stopCts.Token);
        while (Me is null && !NeedsLogin)
            await IdentifyAsync();

        // In an idle cluster, no list would raise another change notification.
        _ = AnnounceAsync();
        _ = FollowAsync(Deployments, _stopCts.Token);
        _ = FollowAsync(Events, _stopCts.Token);
        _ = RenewAgesAsync(_stopCts.Token);
        if (Me?.Role is null)
            return;
        _ = FollowAsync(Nodes, _stopCts.Token);
        System = await api.CallAsync(ClusterApi.GetServer);
    }

    public void Dispose()
    {
        _stopCts.Cancel();
        _stopCts.Dispose();
    }

    /// <summary>Keeps a list up to date until it is cancelled.</summary>
    public async Task FollowAsync<T>(LiveList<T> list, CancellationToken ct)
        where T : class
    {
        while (!ct.IsCancellationRequested)
        {
            var isOpen = false;
            try
            {
                await foreach (var change in api.WatchAsync(list.Resource, ct))
                {
                    if (!isOpen)
                    {
                        isOpen = true;
                        await OnReconnectedAsync();
                    }

                    _rejections.Remove(list);
                    list.Apply(change);
                    _ = AnnounceAsync();
                }
            }
            catch (ApiException ex) when (ex.NeedsLogin)
            {
                NeedsLogin = true;
                _ = AnnounceAsync();
                return;
            }
            catch (ApiException ex) when (!ex.IsUnanswered)
            {
                list.MarkRejected();

                // The page of a removed object reports the removal itself.
                if (ex.Status != HttpStatusCode.NotFound)
                    _rejections[list] = ex.Message;
            }
            catch (Exception)
            {
                // Boundary: the server restarted, the machine slept or changed its network. Browsers report that in
                // many ways, and a list that is not followed any more would look as if nothing happened.
            }

            if (isOpen)
                (_open, _lastOpen, _wasLost) = (_open - 1, time.GetTimestamp(), _wasLost || _open == 1);
            _ = AnnounceAsync();
            await Task.Delay(RetryDelay, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        if (_rejections.Remove(list))
            _ = AnnounceAsync();
    }

    /// <summary>Refreshes relative times, which would otherwise stay at "just now" in an idle cluster.</summary>
    private async Task RenewAgesAsync(CancellationToken ct)
    {
        while (!ct.IsCancellationRequested)
        {
            await Task.Delay(AgeRefreshInterval, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Ticked?.Invoke();
        }
    }

    /// <summary>Batches change notifications, so that a deploy of many tasks does not keep the page busy.</summary>
    private async Task AnnounceAsync()
    {
        if (_isAnnounced || !(HasOverview || NeedsLogin))
            return;
        _isAnnounced = true;
        await Task.Delay(_hasShown ? _pause : TimeSpan.Zero, time);
        (_isAnnounced, _hasShown) = (false, HasOverview);
        var begin = time.GetTimestamp();
        Changed?.Invoke();
        _pause = time.GetElapsedTime(begin) is var elapsed && elapsed > Burst ? elapsed * TimesRendering : Burst;
    }

    private async Task OnReconnectedAsync()
    {
        _open++;
        if (!_wasLost || System is not { } before)
            return;
        IsOutdated |= (await api.CallAsync(ClusterApi.GetServer)).Version != before.Version;
        _wasLost = false;
    }

    private async Task IdentifyAsync()
    {
        try
        {
            Me = await api.CallAsync(LoginApi.GetCaller);
        }
        catch (ApiException ex)
        {
            NeedsLogin = ex.NeedsLogin;
            if (!NeedsLogin)
                await Task.Delay(RetryDelay, time);
        }
    }
}
