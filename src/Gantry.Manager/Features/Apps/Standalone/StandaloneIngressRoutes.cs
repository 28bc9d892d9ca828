using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Compose;
using Gantry.Manager.Changes;
using Gantry.Manager.Features.Apps.Stacks;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Stacks;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Standalone;

/// <summary>The API routes that change the ingress routes of a service without a compose file.</summary>
internal sealed class StandaloneIngressRoutes(StateStore store, DeployStackOperation deploy) : IApiRoutes
{
    public void Map(ApiRouteTable routes)
    {
        MapEdit(routes, IngressApi.CreateRoute, "Adds a route to", editor => editor.Create());
        MapEdit(routes, IngressApi.UpdateRoute, "Changes a route of", editor => editor.Update());
        MapEdit(routes, IngressApi.RemoveRoute, "Removes a route from", editor => editor.Remove());
    }

    private void MapEdit(
        ApiRouteTable routes,
        ApiRoute<IngressRouteRequest, StackChangeResponse> route,
        string summary,
        Action<IngressRouteEditor> edit
    ) =>
        routes.MapChange(
            route,
            $"{summary} a service that has no compose file. No container restarts.",
            async request =>
            {
                request.RejectPrecondition("A route");
                var body = request.ReadBody();
                var service = store.Current.ResolveService(request.Http.GetRouteText("service"), request.Caller);
                var current = await StackConfigReader.ReadAsync(
                    store,
                    service.Stack,
                    ComposeOutputFormat.Json,
                    request.Aborted
                );
                if (!current.Origin.IsGenerated)
                    throw ApiProblemFactory.CreateRefused(
                        $"The routes of {service.FullName} come from the compose file of stack {service.Stack}. Edit x-gantry.ingress there, and deploy it."
                    );
                var file = SingleServiceFile.Parse(current.Text);
                edit(new IngressRouteEditor(file, body));
                return await deploy.RunAsync(
                    service.Stack,
                    new DeployRequest(file.ToBundle()) { Origin = current.Origin, KeepsFiles = true },
                    new StackEtagPrecondition(current.Tag),
                    request.Context,
                    request.Aborted
                );
            }
        );
}
