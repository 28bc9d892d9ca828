using System.Text.Json;
using Gantry.Manager.Api.Watch;
using Gantry.Manager.Control;
using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.Deployments;
using Gantry.Model.Ids;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Api.Routes;

internal static class DeploymentRoutes
{
    private static readonly (RolloutAction Action, string Summary)[] Actions =
    [
        (RolloutAction.Pause, "Pauses a deployment, so that no more tasks are replaced. If-Match takes the ETag of the stack."),
        (RolloutAction.Resume, "Resumes a paused deployment."),
        (RolloutAction.Promote, "Promotes a canary: lets the deployment continue with its next step."),
        (RolloutAction.Abort, "Aborts a deployment and restores the previous version."),
    ];

    public static void MapDeployments(this ApiRouteTable routes, ControlApiDependencies api)
    {
        routes.List(
            "/v1/deployments", "Returns deployments, newest first.", http => WatchableLists.Deployments(http.QueryText("stack"), http.QueryFlag("brief")), [],
            ("stack", "Only return deployments of this stack."), ("brief", "true: leave out what became of each task, which is most of a deployment."));
        routes.Stream(
            "/v1/deployments/{deployment}",
            new RouteMetadata(AccessLevel.Read, "Returns a deployment. With watch=true, streams its changes until it has finished.")
            {
                Query = [ApiRouteTable.WatchFlag],
                CanWatch = true,
                Problems = [404, 409],
                Response = typeof(Model.Deployments.Deployment),
            },
            (http, ct) =>
            {
                var deployment = api.Store.Current.DeploymentNamed(http.RouteText("deployment"));
                return http.WantsEvents
                    ? new DeploymentStream(api.Store, api.Time).RunAsync(http, deployment.Id, ct)
                    : ApiRouteTable.WriteAsync(http, deployment, ApiJsonContext.Default.Deployment);
            });
        foreach (var (action, summary) in Actions)
        {
            routes.Answer(
                HttpMethods.Post,
                $"/v1/deployments/{{deployment}}/{action.ToString().ToLowerInvariant()}",
                new RouteMetadata(AccessLevel.Write, summary) { Response = typeof(Deployment) },
                async request =>
                {
                    var id = api.Store.Current.DeploymentNamed(request.Http.RouteText("deployment")).Id;
                    var changed = ChangeResponseMapper.Done(await api.Commands.ChangeRollout.RunAsync(id, action, request.StackCondition, request.Actor, request.IsDryRun, request.Aborted));
                    return new ApiResponse(StatusCodes.Status200OK, JsonSerializer.SerializeToUtf8Bytes(changed, ApiJsonContext.Default.Deployment));
                });
        }
    }
}

/// <summary>
/// Streams one deployment to one client until it is finished. Resuming is the same as starting over: the newest state
/// is complete.
/// </summary>
internal sealed class DeploymentStream(StateStore store, TimeProvider time)
{
    private static readonly TimeSpan KeepAlive = TimeSpan.FromSeconds(15);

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
                var change = new WatchEvent<Deployment>(now is null ? "removed" : "put", id.ToString(), state.Revision.ToString(), now);
                await events.SendChangesAsync(state.Revision, [change], ApiJsonContext.Default.WatchEventDeployment, ct);
                await events.FlushAsync(ct);
            }

            if (now is not { State: DeploymentState.Running })
                return;
            shown = now;
            if (!await store.ChangedWithinAsync(state.Revision, KeepAlive, time, ct))
                await events.KeepAliveAsync(state.Revision, ct);
        }
    }
}
