using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.State;
using Gantry.Manager.Transport;
using Gantry.Model.Deployments;

namespace Gantry.Manager.Features.Deployments;

/// <summary>The API routes for deployments.</summary>
internal sealed class DeploymentRoutes(StateStore store, TimeProvider time, RolloutControlOperation changeRollout)
    : IApiRoutes
{
    private static readonly (RolloutAction Action, string Summary)[] Actions =
    [
        (
            RolloutAction.Pause,
            "Pauses a deployment, so that no more tasks are replaced. If-Match takes the ETag of the stack."
        ),
        (RolloutAction.Resume, "Resumes a paused deployment."),
        (RolloutAction.Promote, "Promotes a canary: lets the deployment continue with its next step."),
        (RolloutAction.Abort, "Aborts a deployment and restores the previous version."),
    ];

    public void Map(ApiRouteTable routes)
    {
        routes.MapList(
            DeploymentApi.List,
            "Returns deployments, newest first.",
            http => DeploymentLists.Create(http.GetQueryText("stack"), http.GetQueryFlag("brief")),
            [],
            ("stack", "Only return deployments of this stack."),
            ("brief", "If true, leaves out what became of each task, which is most of a deployment.")
        );
        routes.MapStream(
            DeploymentApi.Get,
            new RouteMetadata(
                AccessLevel.Read,
                "Returns a deployment. With watch=true, streams its changes until it has finished."
            )
            {
                Query = [ApiRouteTable.WatchFlag],
                CanWatch = true,
                Problems = [404, 409],
            },
            (http, ct) =>
            {
                var deployment = store.Current.ResolveDeployment(http.GetRouteText("deployment"));
                return http.WantsEvents
                    ? new DeploymentStream(store, time).RunAsync(http, deployment.Id, ct)
                    : ApiRouteTable.WriteAsync(http, deployment);
            }
        );
        foreach (var (action, summary) in Actions)
        {
            routes.MapMutation(
                DeploymentApi.Control(action),
                new RouteMetadata(AccessLevel.Write, summary),
                async request =>
                {
                    var id = store.Current.ResolveDeployment(request.Http.GetRouteText("deployment")).Id;
                    return await changeRollout.RunAsync(
                        id,
                        action,
                        request.StackCondition,
                        request.Context,
                        request.Aborted
                    );
                }
            );
        }
    }
}
