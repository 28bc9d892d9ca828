using Gantry.Manager.Changes;
using Gantry.Manager.State;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Jobs;
using Gantry.Model.Services;
using Microsoft.AspNetCore.Http;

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
            "/v1/jobs",
            "Returns all jobs, with their schedules and last runs.",
            http => JobLists.Create(store.Current.GetStackFilter(http), http.GetQueryFlag("scheduled"), clock.Wall),
            [404],
            ("stack", "Only return jobs of this stack."),
            ("scheduled", "If true, only return jobs with a schedule.")
        );
        routes.MapList(
            "/v1/services/{service}/runs",
            "Returns the runs of a job, oldest first.",
            http => JobLists.CreateRunList(store.Current.ResolveService(http.GetRouteText("service")).Id),
            [404, 409]
        );
        routes.MapMutation(
            HttpMethods.Post,
            "/v1/services/{service}/runs",
            new RouteMetadata(AccessLevel.Write, "Starts a new run of a job.") { Response = typeof(JobRun) },
            async request =>
                ToRunResponse(
                    ChangeResponseMapper.GetResultOrThrow(
                        await jobs.RunAsync(
                            ResolveServiceId(request),
                            request.ServiceCondition,
                            request.Actor,
                            request.IsDryRun,
                            request.Aborted
                        )
                    )
                )
        );
        routes.MapMutation(
            HttpMethods.Post,
            "/v1/services/{service}/runs/cancel",
            new RouteMetadata(AccessLevel.Write, "Cancels one run of a job, or all unfinished runs.")
            {
                Request = typeof(CancelJobRunsRequest),
                Response = typeof(JobItem),
            },
            async request =>
                ToResponse(
                    await jobs.CancelAsync(
                        ResolveServiceId(request),
                        request.Read(ApiJsonContext.Default.CancelJobRunsRequest).Run,
                        request.ServiceCondition,
                        request.Actor,
                        request.IsDryRun,
                        request.Aborted
                    )
                )
        );
        routes.MapMutation(
            HttpMethods.Post,
            "/v1/services/{service}/run-once",
            new RouteMetadata(
                AccessLevel.Write,
                "Runs a command once, as a separate job, in a new container with the image and settings of a service."
            )
            {
                Request = typeof(OneOffCommandRequest),
                Response = typeof(JobRun),
            },
            async request =>
                ToRunResponse(
                    ChangeResponseMapper.GetResultOrThrow(
                        await runOnce.RunAsync(
                            ResolveServiceId(request),
                            request.Read(ApiJsonContext.Default.OneOffCommandRequest),
                            request.ServiceCondition,
                            request.Caller,
                            request.IsDryRun,
                            request.Aborted
                        )
                    )
                )
        );
        foreach (var suspend in (bool[])[true, false])
        {
            routes.MapMutation(
                HttpMethods.Post,
                $"/v1/services/{{service}}/{(suspend ? "suspend" : "resume")}",
                new RouteMetadata(
                    AccessLevel.Write,
                    suspend ? "Suspends the schedule of a job." : "Resumes the schedule of a job."
                )
                {
                    Response = typeof(JobItem),
                },
                async request =>
                    ToResponse(
                        await jobs.SuspendAsync(
                            ResolveServiceId(request),
                            suspend,
                            request.ServiceCondition,
                            request.Actor,
                            request.IsDryRun,
                            request.Aborted
                        )
                    )
            );
        }

        ServiceId ResolveServiceId(MutatingApiRequest request) =>
            store.Current.ResolveService(request.Http.GetRouteText("service")).Id;

        ApiResponse ToResponse(ObjectChangeOutcome<Service> outcome) =>
            ApiResponse.FromJson(
                JobItemMapper.ToItem(
                    store.Current,
                    ChangeResponseMapper.GetResultOrThrow(outcome),
                    clock.Wall.GetUtcNow()
                ),
                ApiJsonContext.Default.JobItem
            );
    }

    private static ApiResponse ToRunResponse(JobRun run) => ApiResponse.FromJson(run, ApiJsonContext.Default.JobRun);
}
