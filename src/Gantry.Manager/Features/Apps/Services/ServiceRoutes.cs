using Gantry.Client.Routes;
using Gantry.Manager.Features.Apps.Tasks;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Store;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Apps.Services;

/// <summary>The API routes for services.</summary>
internal sealed class ServiceRoutes(
    StateStore store,
    ExplanationBuilder explanations,
    TaskLogResponseWriter logs,
    ScaleServiceOperation scaleService,
    UpdateServiceOperation updateService,
    RestartServiceOperation restartService,
    RollBackServiceOperation rollBackService,
    RemoveServiceOperation removeService
) : IApiRoutes
{
    public void Map(ApiRouteTable routes)
    {
        routes.MapList(
            ServiceApi.List,
            "Returns all services.",
            http => ServiceLists.Create(store.Current.GetStackFilter(http)),
            [404],
            ("stack", "Only return services of this stack.")
        );
        routes.MapItem(ServiceApi.Get, "Returns a service.", Read);
        routes.MapChange(
            ServiceApi.Scale,
            "Sets the number of replicas of a service. The next deploy resets it to the value in the compose file.",
            request =>
                scaleService.RunAsync(
                    ResolveServiceId(request),
                    request.ReadBody().Replicas,
                    request.ServiceCondition,
                    request.Context,
                    request.Aborted
                )
        );
        routes.MapChange(
            ServiceApi.Update,
            "Changes the image, environment or number of replicas of a service. The next deploy resets them to the values in the compose file.",
            request =>
                updateService.RunAsync(
                    ResolveServiceId(request),
                    request.ReadBody(),
                    request.ServiceCondition,
                    request.Context,
                    request.Aborted
                )
        );
        routes.MapChange(
            ServiceApi.Restart,
            "Restarts a service by replacing its tasks, one at a time unless update_config.parallelism is set.",
            request =>
                restartService.RunAsync(
                    ResolveServiceId(request),
                    request.ServiceCondition,
                    request.Context,
                    request.Aborted
                )
        );
        routes.MapChange(
            ServiceApi.RollBack,
            "Rolls a service back to the last version that worked. The next deploy uses the compose file again.",
            request =>
                rollBackService.RunAsync(
                    ResolveServiceId(request),
                    request.ServiceCondition,
                    request.Context,
                    request.Aborted
                )
        );
        routes.MapChange(
            ServiceApi.Remove,
            "Removes a service. The next deploy creates it again if it is still in the compose file.",
            request =>
                removeService.RunAsync(
                    ResolveServiceId(request),
                    request.ServiceCondition,
                    request.Context,
                    request.Aborted
                )
        );

        routes.MapRead(
            ServiceApi.Explain,
            "Explains why a service is pending, restarting or unhealthy, and how to fix it.",
            explanations.ExplainServiceAsync
        );
        routes.MapStream(
            ServiceApi.ReadLogs,
            TaskRoutes.CreateLogsMetadata("The merged logs of all tasks of a service.") with
            {
                Problems = [404, 409, 410, 503],
                Query = [.. TaskLogResponseWriter.Query, ("run", "Only return the logs of this run of a job.")],
            },
            logs.WriteServiceLogsAsync
        );

        ServiceId ResolveServiceId(MutatingApiRequest request) =>
            store.Current.ResolveService(request.Http.GetRouteText("service")).Id;
    }

    private static (ServiceItem, string?) Read(HttpContext http, Snapshot state)
    {
        var service = state.ResolveService(http.GetRouteText("service"));
        return (
            ServiceItemMapper.ToItem(state, service),
            $"\"{state.GetModifiedRevision(StoredObjectKey.FromId(service.Id))}\""
        );
    }
}
