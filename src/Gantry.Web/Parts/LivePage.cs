using Gantry.Web.Client;
using Microsoft.AspNetCore.Components;

namespace Gantry.Web.Parts;

/// <summary>A page that shows the cluster's state, and renders again when it changes.</summary>
public abstract class LivePage : ComponentBase, IDisposable
{
    private readonly CancellationTokenSource _stopCts = new();
    private readonly Dictionary<(Type, string?), (object List, CancellationTokenSource Ending)> _followed = [];

    protected LivePage() => Leaving = _stopCts.Token;

    /// <summary>A token that is cancelled when the user leaves the page.</summary>
    protected CancellationToken Leaving { get; }

    [Inject]
    protected ClusterStateCache Cluster { get; set; } = null!;

    [Inject]
    protected GantryApiClient Api { get; set; } = null!;

    [Inject]
    protected ButtonActionRunner Actions { get; set; } = null!;

    [Inject]
    protected TimeProvider Time { get; set; } = null!;

    public void Dispose()
    {
        Dispose(true);
        GC.SuppressFinalize(this);
    }

    protected virtual void Dispose(bool disposing)
    {
        Cluster.Changed -= Render;
        _stopCts.Cancel();
        _stopCts.Dispose();
        foreach (var (_, stopCts) in _followed.Values)
            stopCts.Dispose();
    }

    protected override void OnInitialized() => Cluster.Changed += Render;

    /// <summary>
    /// May be asked at each render: the browser shows another service on the same page, with other tasks.
    /// </summary>
    /// <param name="key">Tells apart several lists of such items on one page.</param>
    /// <returns>
    /// A list that is kept up to date while the page is shown, or until it asks for another list of such items.
    /// </returns>
    protected LiveList<T> Follow<T>(WatchableApiList<T> resource, string? key = null)
        where T : class
    {
        if (
            _followed.TryGetValue((typeof(T), key), out var known)
            && known.List is LiveList<T> followed
            && followed.Resource.Request.Path == resource.Request.Path
        )
            return followed;
        known.Ending?.Cancel();
        var list = new LiveList<T>(resource);
        var stopCts = CancellationTokenSource.CreateLinkedTokenSource(Leaving);
        _followed[(typeof(T), key)] = (list, stopCts);
        _ = Cluster.FollowAsync(list, stopCts.Token);
        return list;
    }

    protected void Render() => _ = InvokeAsync(StateHasChanged);
}
