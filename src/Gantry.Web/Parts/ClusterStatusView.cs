using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Web.Client;

namespace Gantry.Web.Parts;

/// <summary>A component that shows the managers or backups of the cluster, and reads them again every few seconds.</summary>
public abstract class ClusterStatusView : LivePage
{
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromSeconds(5);

    /// <summary>Null until it is read, and for a user who may only see single stacks.</summary>
    protected ClusterStatus? Status { get; private set; }

    protected override async Task OnInitializedAsync()
    {
        while (!Leaving.IsCancellationRequested)
        {
            // Each forbidden request would leave an event, so wait until the user's roles are known.
            if (Cluster.Me is { Role: not null })
                await RefreshAsync();
            await Task.Delay(Cluster.Me is null ? ClusterStateCache.FirstPaint : RefreshInterval, Time, Leaving)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    protected async Task RefreshAsync()
    {
        try
        {
            Status = await Api.CallAsync(ClusterApi.GetStatus, Leaving);
            Render();
        }
        catch (Exception ex) when (ex is ApiException or OperationCanceledException or ObjectDisposedException)
        {
            // The last status stays until the server answers again.
        }
    }
}
