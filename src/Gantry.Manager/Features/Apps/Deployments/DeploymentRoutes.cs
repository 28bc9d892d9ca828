using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Deployments;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Deployments;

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
        routes.MapRead(
            DeploymentApi.GetProgress,
            "Returns how far a deployment has come, for a person. It succeeds only when a failure can no longer undo it.",
            http =>
                DeploymentProgressMapper.ToProgress(
                    store.Current,
                    store.Current.ResolveDeployment(http.GetRouteText("deployment")),
                    http.Caller,
                    http.GetQueryFlag("aborted")
                ),
            ("aborted", "If true, the return to the earlier version counts as the success.")
        );
        foreach (var (action, summary) in Actions)
            routes.MapMutation(DeploymentApi.Control(action), new RouteMetadata(AccessLevel.Write, summary), request =>
                ControlAsync(request, action)
            );
    }

    private async Task<Deployment> ControlAsync(MutatingApiRequest request, RolloutAction action)
    {
        var id = store.Current.ResolveDeployment(request.Http.GetRouteText("deployment")).Id;
        var (deployment, services) = await changeRollout.RunAsync(
            id,
            action,
            request.StackCondition,
            request.Context,
            request.Aborted
        );
        request.Announce(Review(action, services));
        if (action != RolloutAction.Pause)
            request.ReportProgressAt(
                DeploymentApi.GetProgress.Bind($"{id}").WithQuery("aborted", action == RolloutAction.Abort)
            );
        return deployment;
    }

    private static ChangeReview Review(RolloutAction action, IReadOnlyList<string> services)
    {
        var names = Wording.List(services);
        return action switch
        {
            RolloutAction.Pause => ChangeReview.Harmless($"The update of {names} pauses: no more tasks are replaced."),
            RolloutAction.Resume => ChangeReview.Harmless($"The update of {names} goes on."),
            RolloutAction.Promote => ChangeReview.Harmless($"The release of {names} goes on to its next step."),
            RolloutAction.Abort or RolloutAction.Unrecognized or _ => ChangeReview.Disruptive(
                $"The update of {names} is given up, and the earlier version replaces the new tasks."
            ),
        };
    }
}
