using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.State;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Services;

namespace Gantry.Manager.Features.Jobs;

/// <summary>The API routes for jobs.</summary>
internal sealed class JobRoutes(
    StateStore store,
    MonotonicClock clock,
    JobOperations jobs,
    OneOffCommandOperation runOnce
) : IApiRoutes
{
    public void Map(ApiRouteTable routes)
    {
        routes.MapList(
            JobApi.List,
            "Returns all jobs, with their schedules and last runs.",
            http => JobLists.Create(store.Current.GetStackFilter(http), http.GetQueryFlag("scheduled"), clock.Wall),
            [404],
            ("stack", "Only return jobs of this stack."),
            ("scheduled", "If true, only return jobs with a schedule.")
        );
        routes.MapList(
            JobApi.ListRuns,
            "Returns the runs of a job, oldest first.",
            http => JobLists.CreateRunList(store.Current.ResolveService(http.GetRouteText("service")).Id),
            [404, 409]
        );
        routes.MapMutation(
            JobApi.Run,
            new RouteMetadata(AccessLevel.Write, "Starts a new run of a job."),
            async request =>
                await jobs.RunAsync(
                    ResolveServiceId(request),
                    request.ServiceCondition,
                    request.Context,
                    request.Aborted
                )
        );
        routes.MapMutation(
            JobApi.Cancel,
            new RouteMetadata(AccessLevel.Write, "Cancels one run of a job, or all unfinished runs."),
            async request =>
                ToResponse(
                    await jobs.CancelAsync(
                        ResolveServiceId(request),
                        request.ReadBody().Run,
                        request.ServiceCondition,
                        request.Context,
                        request.Aborted
                    )
                )
        );
        routes.MapMutation(
            JobApi.RunOnce,
            new RouteMetadata(
                AccessLevel.Write,
                "Runs a command once, as a separate job, in a new container with the image and settings of a service."
            )
            {
                Query = [ApiRouteTable.AcceptQuery],
            },
            async request =>
                await runOnce.RunAsync(
                    ResolveServiceId(request),
                    request.ReadBody(),
                    request.ServiceCondition,
                    request.Context,
                    request.Aborted
                )
        );
        foreach (var suspend in (bool[])[true, false])
        {
            routes.MapMutation(
                suspend ? JobApi.Suspend : JobApi.Resume,
                new RouteMetadata(
                    AccessLevel.Write,
                    suspend ? "Suspends the schedule of a job." : "Resumes the schedule of a job."
                ),
                async request =>
                    ToResponse(
                        await jobs.SuspendAsync(
                            ResolveServiceId(request),
                            suspend,
                            request.ServiceCondition,
                            request.Context,
                            request.Aborted
                        )
                    )
            );
        }

        ServiceId ResolveServiceId(MutatingApiRequest request) =>
            store.Current.ResolveService(request.Http.GetRouteText("service")).Id;

        JobItem ToResponse(Service job) => JobItemMapper.ToItem(store.Current, job, clock.Wall.GetUtcNow());
    }
}
