using Gantry.Client;
using Gantry.Web.Client;

namespace Gantry.Web.Parts;

/// <summary>A component that shows a document of the API which cannot be watched, and reads it again every few seconds.</summary>
public abstract class PolledView<T> : LivePage
    where T : class
{
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromSeconds(5);

    /// <summary>Null until it is read, and for a user who may not see it.</summary>
    protected T? Status { get; private set; }

    /// <summary>Null if the user may not send it. Each forbidden request would leave an event.</summary>
    protected abstract ApiRequest<T>? Request { get; }

    protected override async Task OnInitializedAsync()
    {
        while (!Leaving.IsCancellationRequested)
        {
            var knowsRoles = Cluster.Me is not null;
            if (knowsRoles)
                await RefreshAsync();
            await Task.Delay(knowsRoles ? RefreshInterval : ClusterStateCache.FirstPaint, Time, Leaving)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    protected async Task RefreshAsync()
    {
        if (Request is not { } request)
            return;
        try
        {
            Status = await Api.CallAsync(request, Leaving);
            Render();
        }
        catch (Exception ex) when (ex is ApiException or OperationCanceledException or ObjectDisposedException)
        {
            // The last status stays until the server answers again.
        }
    }
}
