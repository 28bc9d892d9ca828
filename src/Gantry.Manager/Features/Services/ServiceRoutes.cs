using Gantry.Manager.Features.Tasks;
using Gantry.Manager.State;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Services;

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
            "/v1/services",
            "Returns all services.",
            http => ServiceLists.Create(store.Current.GetStackFilter(http)),
            [404],
            ("stack", "Only return services of this stack.")
        );
        var pages = new ServiceListCache();
        routes.MapCached("/v1/services/{service}", "Returns a service.", typeof(ServiceItem), (http, state) =>
            Read(http, state, pages)
        );
        routes.MapChange<ScaleRequest>(
            HttpMethods.Post,
            "/v1/services/{service}/scale",
            "Sets the number of replicas of a service. The next deploy resets it to the value in the compose file.",
            request =>
                scaleService.RunAsync(
                    ResolveServiceId(request),
                    request.Read(ApiJsonContext.Default.ScaleRequest).Replicas,
                    request.ServiceCondition,
                    request.Actor,
                    request.IsDryRun,
                    request.Aborted
                )
        );
        routes.MapChange<ServiceUpdateRequest>(
            HttpMethods.Post,
            "/v1/services/{service}/update",
            "Changes the image, environment or number of replicas of a service. The next deploy resets them to the values in the compose file.",
            request =>
                updateService.RunAsync(
                    ResolveServiceId(request),
                    request.Read(ApiJsonContext.Default.ServiceUpdateRequest),
                    request.ServiceCondition,
                    request.Caller,
                    request.IsDryRun,
                    request.Aborted
                )
        );
        routes.MapChange<EmptyRequestBody>(
            HttpMethods.Post,
            "/v1/services/{service}/restart",
            "Restarts a service by replacing its tasks, one at a time unless update_config.parallelism is set.",
            request =>
                restartService.RunAsync(
                    ResolveServiceId(request),
                    request.ServiceCondition,
                    request.Actor,
                    request.IsDryRun,
                    request.Aborted
                )
        );
        routes.MapChange<EmptyRequestBody>(
            HttpMethods.Post,
            "/v1/services/{service}/rollback",
            "Rolls a service back to the last version that worked. The next deploy uses the compose file again.",
            request =>
                rollBackService.RunAsync(
                    ResolveServiceId(request),
                    request.ServiceCondition,
                    request.Caller,
                    request.IsDryRun,
                    request.Aborted
                )
        );
        routes.MapChange<EmptyRequestBody>(
            HttpMethods.Delete,
            "/v1/services/{service}",
            "Removes a service. The next deploy creates it again if it is still in the compose file.",
            request =>
                removeService.RunAsync(
                    ResolveServiceId(request),
                    request.ServiceCondition,
                    request.Actor,
                    request.IsDryRun,
                    request.Aborted
                )
        );

        routes.MapRead(
            "/v1/services/{service}/explanation",
            "Explains why a service is pending, restarting or unhealthy, and how to fix it.",
            explanations.ExplainServiceAsync,
            ApiJsonContext.Default.Explanation
        );
        routes.MapStream(
            "/v1/services/{service}/logs",
            TaskRoutes.CreateLogsMetadata("The merged logs of all tasks of a service.") with
            {
                Problems = [404, 409, 503],
                Query = [.. TaskLogResponseWriter.Query, ("run", "Only return the logs of this run of a job.")],
            },
            logs.WriteServiceLogsAsync
        );

        ServiceId ResolveServiceId(MutatingApiRequest request) =>
            store.Current.ResolveService(request.Http.GetRouteText("service")).Id;
    }

    private static (byte[], string) Read(HttpContext http, Snapshot state, ServiceListCache pages)
    {
        var service = state.ResolveService(http.GetRouteText("service"));
        return (
            pages.GetOrSerialize(state, service),
            $"\"{state.GetModifiedRevision(StoredObjectKey.FromId(service.Id))}\""
        );
    }
}
