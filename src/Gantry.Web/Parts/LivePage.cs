using Gantry.Client;
using Gantry.Web.Client;
using Microsoft.AspNetCore.Components;

namespace Gantry.Web.Parts;

/// <summary>A page or a part of one that shows the cluster's state, and renders again when it changes.</summary>
public abstract class LivePage : ComponentBase, IDisposable
{
    private readonly CancellationTokenSource _stopCts = new();
    private readonly Dictionary<(Type, string?), (object List, CancellationTokenSource Ending)> _followed = [];
    private readonly Dictionary<(Type, string?), object> _polled = [];

    protected LivePage() => Leaving = _stopCts.Token;

    /// <summary>A token that is cancelled when the user leaves the page.</summary>
    protected CancellationToken Leaving { get; }

    [Inject]
    protected ClusterStateCache Cluster { get; set; } = null!;

    [Inject]
    protected ServerConnection Server { get; set; } = null!;

    [Inject]
    protected GantryApiClient Api { get; set; } = null!;

    [Inject]
    protected BrowserTimeProvider Time { get; set; } = null!;

    [Inject]
    protected NavigationManager Navigation { get; set; } = null!;

    public void Dispose()
    {
        Dispose(true);
        GC.SuppressFinalize(this);
    }

    protected virtual void Dispose(bool disposing)
    {
        Cluster.Changed -= Render;
        Server.Changed -= Render;
        _stopCts.Cancel();
        _stopCts.Dispose();
        foreach (var (_, stopCts) in _followed.Values)
            stopCts.Dispose();
    }

    protected override void OnInitialized()
    {
        Cluster.Changed += Render;
        Server.Changed += Render;
    }

    /// <summary>
    /// Returns a list that is kept up to date while the page is shown, or until it asks for another list of such items.
    /// May be called at each render.
    /// </summary>
    /// <param name="key">Tells apart several lists of such items on one page.</param>
    protected LiveList<T> Follow<T>(WatchableApiList<T> resource, string? key = null)
        where T : class
    {
        var known = _followed.GetValueOrDefault((typeof(T), key));
        if (known.List is LiveList<T> followed && followed.Resource.Request.Path == resource.Request.Path)
            return followed;

        known.Ending?.Cancel();
        known.Ending?.Dispose();
        var stopCts = CancellationTokenSource.CreateLinkedTokenSource(Leaving);
        var list = Cluster.Follow(resource, stopCts.Token);
        _followed[(typeof(T), key)] = (list, stopCts);
        return list;
    }

    /// <summary>Like <see cref="Follow"/>, for a response that cannot be watched.</summary>
    /// <param name="seconds">The pause between two reads. Longer for one that asks nodes or storage.</param>
    protected LiveDocument<T> Poll<T>(ApiRequest<T> request, int seconds = 2, string? key = null)
        where T : class
    {
        if (_polled.GetValueOrDefault((typeof(T), key)) is LiveDocument<T> known)
        {
            known.Request = request;
            return known;
        }

        var document = new LiveDocument<T>(Api, Server, Time, Render) { Request = request };
        _polled[(typeof(T), key)] = document;
        _ = document.PollAsync(TimeSpan.FromSeconds(seconds), Leaving);
        return document;
    }

    /// <summary>Opens another page, unless the user has left this one meanwhile.</summary>
    protected void GoOnTo(string page)
    {
        if (!Leaving.IsCancellationRequested)
            Navigation.NavigateTo(page);
    }

    protected void Render() => _ = InvokeAsync(StateHasChanged);
}
