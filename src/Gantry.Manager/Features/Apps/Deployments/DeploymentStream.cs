using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Deployments;
using Gantry.Model.Ids;
using Gantry.Store;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Apps.Deployments;

/// <summary>
/// Streams one deployment to one client until it is finished. Resuming is the same as starting over: the newest state
/// is complete.
/// </summary>
internal sealed class DeploymentStream(StateStore store, TimeProvider time)
{
    private static readonly TimeSpan KeepAliveInterval = TimeSpan.FromSeconds(15);

    public async Task RunAsync(HttpContext http, DeploymentId id, CancellationToken ct)
    {
        var events = new ServerSentEventWriter(http.Response);
        events.Begin();
        Deployment? shown = null;
        while (true)
        {
            var state = store.Current;
            var now = state.Find(id);
            if (now != shown || now is null)
            {
                var change = new WatchEvent<Deployment>(
                    now is null ? "removed" : "put",
                    id.ToString(),
                    state.Revision.ToString(),
                    now
                );
                await events.SendChangesAsync(
                    state.Revision,
                    [change],
                    ApiJsonContext.Default.WatchEventDeployment,
                    ct
                );
                await events.FlushAsync(ct);
            }

            if (now is not { State: DeploymentState.Running })
                return;
            shown = now;
            if (!await store.TryWaitForChangeAsync(state.Revision, KeepAliveInterval, time, ct))
                await events.SendKeepAliveAsync(state.Revision, ct);
        }
    }
}
