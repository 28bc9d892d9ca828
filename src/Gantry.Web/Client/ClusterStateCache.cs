using System.Net;
using Gantry.Model.Api;
using Gantry.Model.Deployments;
using Gantry.Model.Nodes;
using Gantry.Model.Tasks;
using Gantry.Model.Users;

namespace Gantry.Web.Client;

/// <summary>What the cluster looks like now: kept up to date for all pages by a few streams, and reconnected when they end.</summary>
public sealed class ClusterStateCache(GantryApiClient api, TimeProvider time) : IDisposable
{
    /// <summary>What pages of nodes say instead unless <see cref="MaySeeNodes"/>.</summary>
    public const string NodesAreHidden = "You may see single stacks, not the machines they run on.";

    /// <summary>Left to the browser once the overview is there, to draw it before the page gets busy with the rest.</summary>
    public static readonly TimeSpan FirstPaint = TimeSpan.FromMilliseconds(30);

    private static readonly TimeSpan Burst = TimeSpan.FromMilliseconds(50);

    /// <summary>Pages that take long to render do so less often, and leave time to read what arrives and to answer their reader.</summary>
    private const int TimesRendering = 4;
    private static readonly TimeSpan ShortInterruption = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan AgesEvery = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _ending = new();
    private readonly Dictionary<object, string> _refusals = [];
    private bool _isAnnounced;
    private bool _hasShown;
    private TimeSpan _pause = Burst;
    private int _open;
    private bool _wasLost;
    private long _lastOpen = time.GetTimestamp();

    /// <summary>Something changed: pages render again.</summary>
    public event Action? Changed;

    /// <summary>Some seconds have passed: ages are written again.</summary>
    public event Action? Ticked;

    public CallerItem? Me { get; private set; }

    public ServerStatus? System { get; private set; }

    /// <summary>The server was replaced by another version since the page was loaded: the page no longer fits it.</summary>
    public bool IsOutdated { get; private set; }

    public LiveList<StackItem> Stacks { get; } = new(WatchableApiLists.Stacks);

    public LiveList<ServiceSummary> Services { get; } = new(WatchableApiLists.Services);

    public LiveList<TaskItem> Tasks { get; } = new(WatchableApiLists.Tasks);

    public LiveList<NodeItem> Nodes { get; } = new(WatchableApiLists.Nodes);

    public LiveList<Deployment> Deployments { get; } = new(WatchableApiLists.Deployments);

    public LiveList<EventItem> Events { get; } = new(WatchableApiLists.Events(stack: null));

    public IEnumerable<NodeItem> TroubledNodes => Nodes.Items.Where(n => n.Problem is not null || n.State is not (NodeState.Ready or NodeState.Unknown));

    public IEnumerable<ServiceSummary> TroubledServices => Services.Items.Where(s => s.Blocked is not null || s.State is "degraded" or ServiceTask.CrashLoop);

    /// <summary>Of each stack, the last deployment if it failed.</summary>
    public IEnumerable<Deployment> FailedDeployments =>
        Deployments.Items.GroupBy(d => d.Stack).Select(ofStack => ofStack.MaxBy(d => d.CreatedAt)!).Where(d => d.State == DeploymentState.Failed);

    /// <summary>Enough is known to draw the overview.</summary>
    public bool HasOverview => Services.IsLoaded;

    /// <summary>Nodes and deployments are known too, as far as the user may see them: only then can a page say that all is well.</summary>
    public bool KnowsAllProblems => HasOverview && Deployments.IsLoaded && (Nodes.IsLoaded || !MaySeeNodes);

    public bool IsLoaded => HasOverview && Stacks.IsLoaded && Tasks.IsLoaded;

    /// <summary>False while the server does not answer: what the pages show may be old. A short interruption is not worth a word.</summary>
    public bool IsConnected => _open > 0 || time.GetElapsedTime(_lastOpen) < ShortInterruption;

    /// <summary>Why the server refuses a list that is shown, which would otherwise look empty; null if it refuses none.</summary>
    public string? Refusal => _refusals.Values.FirstOrDefault();

    /// <summary>False for users who have roles only in single stacks.</summary>
    public bool MaySeeNodes => Me is not { Role: null };

    /// <summary>Nobody is logged in, or not any more.</summary>
    public bool NeedsLogin { get; private set; }

    /// <param name="stack">Null: in the whole cluster.</param>
    public bool May(Role role, string? stack = null) =>
        Me is { } me && (me.Role >= role || (stack is not null && me.Stacks.TryGetValue(stack, out var here) && here >= role));

    public void Start()
    {
        Changed += FollowRest;
        _ = FollowAsync(Services, _ending.Token);
    }

    /// <summary>What the overview can do without for a moment: each kind of list takes a browser up to a tenth of a second to get ready for.</summary>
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
        _ = FollowAsync(Stacks, _ending.Token);
        _ = FollowAsync(Tasks, _ending.Token);
        while (Me is null && !NeedsLogin)
            await IdentifyAsync();

        // Where nothing happens, no list tells of a change any more.
        _ = AnnounceAsync();
        _ = FollowAsync(Deployments, _ending.Token);
        _ = FollowAsync(Events, _ending.Token);
        _ = RenewAgesAsync(_ending.Token);
        if (Me?.Role is null)
            return;
        _ = FollowAsync(Nodes, _ending.Token);
        System = await api.GetAsync("v1/system", ApiJsonContext.Default.ServerStatus);
    }

    public void Dispose()
    {
        _ending.Cancel();
        _ending.Dispose();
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
                        await ReconnectedAsync();
                    }

                    _refusals.Remove(list);
                    list.Apply(change);
                    _ = AnnounceAsync();
                }
            }
            catch (ApiException refused) when (refused.NeedsLogin)
            {
                NeedsLogin = true;
                _ = AnnounceAsync();
                return;
            }
            catch (ApiException refused) when (!refused.IsUnanswered)
            {
                list.Refuse();

                // The page of what was removed says so itself.
                if (refused.Status != HttpStatusCode.NotFound)
                    _refusals[list] = refused.Message;
            }
            catch (Exception)
            {
                // Boundary: the server restarted, the machine slept or changed its network. Browsers report that in many ways, and a
                // list that is not followed any more would look as if nothing happened.
            }

            if (isOpen)
                (_open, _lastOpen, _wasLost) = (_open - 1, time.GetTimestamp(), _wasLost || _open == 1);
            _ = AnnounceAsync();
            await Task.Delay(RetryAfter, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        if (_refusals.Remove(list))
            _ = AnnounceAsync();
    }

    /// <summary>Where nothing happens, "just now" would stand for ever.</summary>
    private async Task RenewAgesAsync(CancellationToken ct)
    {
        while (!ct.IsCancellationRequested)
        {
            await Task.Delay(AgesEvery, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Ticked?.Invoke();
        }
    }

    /// <summary>What changes together is shown together: a deploy of many tasks must not keep the page busy.</summary>
    private async Task AnnounceAsync()
    {
        if (_isAnnounced || !(HasOverview || NeedsLogin))
            return;
        _isAnnounced = true;
        await Task.Delay(_hasShown ? _pause : TimeSpan.Zero, time);
        (_isAnnounced, _hasShown) = (false, HasOverview);
        var begin = time.GetTimestamp();
        Changed?.Invoke();
        _pause = time.GetElapsedTime(begin) is var took && took > Burst ? took * TimesRendering : Burst;
    }

    private async Task ReconnectedAsync()
    {
        _open++;
        if (!_wasLost || System is not { } before)
            return;
        IsOutdated |= (await api.GetAsync("v1/system", ApiJsonContext.Default.ServerStatus)).Version != before.Version;
        _wasLost = false;
    }

    private async Task IdentifyAsync()
    {
        try
        {
            Me = await api.GetAsync("v1/me", ApiJsonContext.Default.CallerItem);
        }
        catch (ApiException refused)
        {
            NeedsLogin = refused.NeedsLogin;
            if (!NeedsLogin)
                await Task.Delay(RetryAfter, time);
        }
    }
}
