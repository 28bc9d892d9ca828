using Gantry.Manager.Features.Tasks;
using Gantry.Manager.State;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Services;

/// <summary>The API routes for services.</summary>
internal sealed class ServiceRoutes(ControlApiDependencies api, ScaleServiceOperation scaleService, UpdateServiceOperation updateService, RestartServiceOperation restartService, RollBackServiceOperation rollBackService, RemoveServiceOperation removeService) : IApiRoutes
{
    public void Map(ApiRouteTable routes)
    {
        routes.List("/v1/services", "Returns all services.", http => ServiceLists.Create(api.Store.Current.StackAsked(http)), [404], ("stack", "Only return services of this stack."));
        var pages = new ServiceListCache();
        routes.Page("/v1/services/{service}", "Returns a service.", typeof(ServiceItem), (http, state) => Read(http, state, pages));
        routes.Change<ScaleRequest>(
            HttpMethods.Post,
            "/v1/services/{service}/scale",
            "Sets the number of replicas of a service. The next deploy resets it to the value in the compose file.",
            request => scaleService.RunAsync(
                IdOf(request), request.Read<ScaleRequest>().Replicas, request.ServiceCondition, request.Actor, request.IsDryRun, request.Aborted));
        routes.Change<ServiceUpdateRequest>(
            HttpMethods.Post,
            "/v1/services/{service}/update",
            "Changes the image, environment or number of replicas of a service. The next deploy resets them to the values in the compose file.",
            request => updateService.RunAsync(
                IdOf(request), request.Read<ServiceUpdateRequest>(), request.ServiceCondition, request.Caller, request.IsDryRun, request.Aborted));
        routes.Change<EmptyRequestBody>(
            HttpMethods.Post,
            "/v1/services/{service}/restart",
            "Restarts a service by replacing its tasks, one at a time unless update_config.parallelism is set.",
            request => restartService.RunAsync(IdOf(request), request.ServiceCondition, request.Actor, request.IsDryRun, request.Aborted));
        routes.Change<EmptyRequestBody>(
            HttpMethods.Post,
            "/v1/services/{service}/rollback",
            "Rolls a service back to the last version that worked. The next deploy uses the compose file again.",
            request => rollBackService.RunAsync(IdOf(request), request.ServiceCondition, request.Caller, request.IsDryRun, request.Aborted));
        routes.Change<EmptyRequestBody>(
            HttpMethods.Delete,
            "/v1/services/{service}",
            "Removes a service. The next deploy creates it again if it is still in the compose file.",
            request => removeService.RunAsync(IdOf(request), request.ServiceCondition, request.Actor, request.IsDryRun, request.Aborted));

        routes.Read("/v1/services/{service}/explanation", "Explains why a service is pending, restarting or unhealthy, and how to fix it.", new ExplanationBuilder(api).OfServiceAsync, ApiJsonContext.Default.Explanation);
        routes.Stream("/v1/services/{service}/logs", TaskRoutes.LogsRule("The merged logs of all tasks of a service.") with { Problems = [404, 409, 503], Query = [.. TaskLogResponseWriter.Query, ("run", "Only return the logs of this run of a job.")] }, new TaskLogResponseWriter(api).OfServiceAsync);

        ServiceId IdOf(MutatingApiRequest request) => api.Store.Current.ServiceNamed(request.Http.RouteText("service")).Id;
    }

    private static (byte[], string) Read(HttpContext http, Snapshot state, ServiceListCache pages)
    {
        var service = state.ServiceNamed(http.RouteText("service"));
        return (pages.Of(state, service), $"\"{state.ModifiedAt(StoredObjectKey.Of(service.Id))}\"");
    }
}
