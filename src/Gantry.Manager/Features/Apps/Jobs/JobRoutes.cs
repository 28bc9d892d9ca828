using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Jobs;
using Gantry.Model.Services;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Jobs;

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
        routes.MapMutation(JobApi.Run, new RouteMetadata(AccessLevel.Write, "Starts a new run of a job."), RunAsync);
        routes.MapRead(
            JobApi.GetProgress,
            "Returns how far a run of a job has come.",
            http =>
                JobRunProgress.Read(
                    store.Current,
                    store.Current.ResolveService(http.GetRouteText("service")),
                    http.GetQueryNumber("run", int.MaxValue)
                ),
            ("run", "The number of the run (default: the newest).")
        );
        routes.MapMutation(
            JobApi.Cancel,
            new RouteMetadata(AccessLevel.Write, "Cancels one run of a job, or all unfinished runs."),
            CancelAsync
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
            RunOnceAsync
        );
        foreach (var suspend in (bool[])[true, false])
        {
            routes.MapMutation(
                suspend ? JobApi.Suspend : JobApi.Resume,
                new RouteMetadata(
                    AccessLevel.Write,
                    suspend ? "Suspends the schedule of a job." : "Resumes the schedule of a job."
                ),
                request => SuspendAsync(request, suspend)
            );
        }
    }

    private async Task<JobRun> RunAsync(MutatingApiRequest request)
    {
        var run = await jobs.RunAsync(
            ResolveServiceId(request),
            request.ServiceCondition,
            request.Context,
            request.Aborted
        );
        request.Announce(ChangeReview.Harmless($"Run {run.Number} of {run.Stack}_{run.Service} is requested."));
        request.ReportProgressAt(JobRunProgress.CreateRequest(run));
        return run;
    }

    private async Task<JobRun> RunOnceAsync(MutatingApiRequest<OneOffCommandRequest> request)
    {
        var service = store.Current.ResolveService(request.Http.GetRouteText("service"));
        var (run, dangers) = await runOnce.RunAsync(
            service.Id,
            request.ReadBody(),
            request.ServiceCondition,
            request.Context,
            request.Aborted
        );
        if (dangers.Count > 0 && !request.WantsReview)
            throw ApiProblemFactory.CreateDangerous(dangers);

        var effect =
            $"The command runs once in a new container, with the image, the settings and the volumes of {service.FullName}.";
        request.Announce(
            new ChangeReview(dangers.Count > 0 ? ChangeRisk.Disruption : ChangeRisk.None, [effect])
            {
                Dangers = dangers,
            }
        );
        request.ReportProgressAt(JobRunProgress.CreateRequest(run));
        return run;
    }

    private async Task<JobItem> CancelAsync(MutatingApiRequest<CancelJobRunsRequest> request)
    {
        var (state, id, number) = (store.Current, ResolveServiceId(request), request.ReadBody().Run);
        var job = await jobs.CancelAsync(id, number, request.ServiceCondition, request.Context, request.Aborted);
        request.Announce(
            ChangeReview.Disruptive(
                JobOperations
                    .ListUnfinished(state, id, number)
                    .Select(run =>
                        $"Run {run.Number} of {job.FullName} is cancelled{(run.State == JobRunState.Running ? ", and its containers are stopped. What it has done so far stays" : "")}."
                    )
            )
        );
        return ToItem(job);
    }

    private async Task<JobItem> SuspendAsync(MutatingApiRequest request, bool suspend)
    {
        var job = await jobs.SuspendAsync(
            ResolveServiceId(request),
            suspend,
            request.ServiceCondition,
            request.Context,
            request.Aborted
        );
        request.Announce(
            ChangeReview.Harmless(
                suspend
                    ? $"The schedule of {job.FullName} starts no runs until it is resumed."
                    : $"The schedule of {job.FullName} is resumed."
            )
        );
        return ToItem(job);
    }

    private ServiceId ResolveServiceId(MutatingApiRequest request) =>
        store.Current.ResolveService(request.Http.GetRouteText("service")).Id;

    private JobItem ToItem(Service job) => JobItemMapper.ToItem(store.Current, job, clock.Wall.GetUtcNow());
}
