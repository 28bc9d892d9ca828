using System.Net;
using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Users;

namespace Gantry.Web.Client;

/// <summary>Knows who the user is and whether the server answers. A server that hangs closes no connection, so this asks.</summary>
public sealed class ServerConnection(GantryApiClient api, TimeProvider time) : IDisposable
{
    private const int HeartbeatsPerTick = 3;

    // Together, they stay below the ten seconds in which a user is told.
    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan HeartbeatTimeout = TimeSpan.FromSeconds(6);

    private readonly CancellationTokenSource _stopCts = new();
    private readonly Dictionary<object, string> _refusals = [];

    /// <summary>Raised when one of the properties changes.</summary>
    public event Action? Changed;

    /// <summary>Raised every few seconds, so that pages refresh relative times.</summary>
    public event Action? Ticked;

    /// <summary>Raised after an action or an outage, so that what is polled is read at once.</summary>
    public event Action? RefreshRequested;

    /// <summary>Null only before the first page is shown.</summary>
    public CallerItem? Me { get; private set; }

    public ServerStatus? Status { get; private set; }

    /// <summary>False while the server does not answer, so pages may be stale.</summary>
    public bool IsConnected { get; private set; } = true;

    /// <summary>Whether the server was replaced by another version, which the page no longer fits.</summary>
    public bool IsOutdated { get; private set; }

    /// <summary>Whether the session has ended.</summary>
    public bool NeedsLogin { get; private set; }

    /// <summary>Why the server refuses something that is shown, which would otherwise look empty; null if it refuses nothing.</summary>
    public string? Refusal => _refusals.Values.FirstOrDefault();

    /// <summary>False for users who have roles only in single stacks.</summary>
    public bool MaySeeCluster => HasRole(Role.Viewer);

    /// <summary>Whether the user may deploy any stack.</summary>
    public bool MayDeploy => HasRole(Role.Deployer) || Me?.Stacks.Values.Any(role => role >= Role.Deployer) is true;

    /// <param name="role">Null is had by everyone.</param>
    /// <param name="stack">The stack, or null for the whole cluster.</param>
    public bool HasRole(Role? role, string? stack = null)
    {
        if (role is null || Me?.Role >= role)
            return true;

        return stack is not null && Me is not null && Me.Stacks.TryGetValue(stack, out var inStack) && inStack >= role;
    }

    public void Start() => _ = SendHeartbeatsAsync(_stopCts.Token);

    public void RequestRefresh() => RefreshRequested?.Invoke();

    /// <summary>Records how the last read of a list or a document has ended.</summary>
    /// <param name="failure">Null after a success, or when it is no longer shown.</param>
    public void Report(object reader, ApiException? failure)
    {
        var before = (Refusal, NeedsLogin);
        NeedsLogin |= failure?.NeedsLogin is true;

        // The page of a removed object reports the removal itself.
        if (failure is null || failure.IsUnanswered || failure.Status == HttpStatusCode.NotFound)
            _refusals.Remove(reader);
        else
            _refusals[reader] = failure.Reason;
        if (before != (Refusal, NeedsLogin))
            Changed?.Invoke();
    }

    public void Dispose()
    {
        _stopCts.Cancel();
        _stopCts.Dispose();
    }

    private async Task SendHeartbeatsAsync(CancellationToken ct)
    {
        for (var count = 1; !ct.IsCancellationRequested && !NeedsLogin; count++)
        {
            SetConnected(await TryIdentifyAsync());
            await Task.Delay(HeartbeatInterval, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

            // Not at first, when the page has more urgent things to load. A restart can be over between two heartbeats.
            var isTick = count % HeartbeatsPerTick == 0;
            if (MaySeeCluster && (Status is null || isTick))
                _ = ReadVersionAsync();
            if (isTick)
                Ticked?.Invoke();
        }
    }

    private void SetConnected(bool isConnected)
    {
        if (!isConnected)
            api.AbortReads();
        if (isConnected == IsConnected)
            return;

        IsConnected = isConnected;
        Changed?.Invoke();
        if (isConnected)
            RequestRefresh();
    }

    /// <returns>Whether the server has answered, if only with a refusal.</returns>
    private async Task<bool> TryIdentifyAsync()
    {
        using var timeoutCts = new CancellationTokenSource(HeartbeatTimeout, time);
        try
        {
            var before = Me;
            Me = await api.CallAsync(LoginApi.GetCaller, timeoutCts.Token);
            Report(this, failure: null);
            if (before is null || before.HasTotp != Me.HasTotp || before.Role != Me.Role)
                Changed?.Invoke();
            return true;
        }
        catch (ApiException ex)
        {
            Report(this, ex);
            return !ex.IsUnanswered;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }

    private async Task ReadVersionAsync()
    {
        try
        {
            var system = await api.CallAsync(ClusterApi.GetServer);
            if (Status?.Version == system.Version)
                return;

            (IsOutdated, Status) = (Status is not null, system);
            Changed?.Invoke();
        }
        catch (ApiException)
        {
            // Only the header lacks the server's name until the next heartbeat.
        }
    }
}
