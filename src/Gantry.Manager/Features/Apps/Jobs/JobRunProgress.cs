using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Jobs;
using Gantry.Model.Services;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Jobs;

/// <summary>Tells how far a run of a job has come. Pure.</summary>
internal static class JobRunProgress
{
    public static ApiRequest<ChangeProgress> CreateRequest(JobRun run) =>
        JobApi.GetProgress.Bind($"{run.ServiceId}").WithQuery("run", run.Number);

    /// <param name="number">Null for the newest run.</param>
    /// <exception cref="ApiProblemException">There is no such run.</exception>
    public static ChangeProgress Read(Snapshot state, Service job, int? number)
    {
        var run = state.GetRuns(job.Id).LastOrDefault(candidate => number is null || candidate.Number == number)
            ?? throw ApiProblemFactory.CreateNotFound($"{job.FullName} has no such run, or it is no longer stored.");
        var (outcome, words) = run.State switch
        {
            JobRunState.Queued => (ChangeProgressState.Running, "is queued"),
            JobRunState.Running => (ChangeProgressState.Running, "is running"),
            JobRunState.Succeeded => (ChangeProgressState.Succeeded, "has succeeded"),
            JobRunState.Cancelled => (ChangeProgressState.Failed, "was cancelled"),
            JobRunState.Skipped => (ChangeProgressState.Failed, "was skipped"),
            JobRunState.Failed or JobRunState.Unrecognized or _ => (ChangeProgressState.Failed, "has failed"),
        };
        var log = DataNextSteps.ShowRunLog(job.FullName, run.Number);
        return new ChangeProgress(outcome, $"Run {run.Number} of {job.FullName} {words}.")
        {
            Problems = run.Reason is { } reason ? [reason] : [],
            NextStep = run.State == JobRunState.Failed ? log : null,
            Page = log.Action!.Path,
        };
    }
}
