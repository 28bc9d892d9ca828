using Gantry.Model.Api;
using Gantry.Model.Jobs;

namespace Gantry.Client.Routes;

/// <summary>The routes for jobs and their runs.</summary>
public static class JobApi
{
    public static ApiRoute<ListResponse<JobItem>> List => new(HttpMethod.Get, "/v1/jobs");
    public static ApiRoute<ListResponse<JobRun>> ListRuns => new(HttpMethod.Get, "/v1/services/{service}/runs");
    public static ApiRoute<JobRun> Run => new(HttpMethod.Post, "/v1/services/{service}/runs");
    public static ApiRoute<ChangeProgress> GetProgress => new(HttpMethod.Get, "/v1/services/{service}/runs/progress");
    public static ApiRoute<CancelJobRunsRequest, JobItem> Cancel =>
        new(HttpMethod.Post, "/v1/services/{service}/runs/cancel");
    public static ApiRoute<OneOffCommandRequest, JobRun> RunOnce =>
        new(HttpMethod.Post, "/v1/services/{service}/run-once");
    public static ApiRoute<JobItem> Suspend => new(HttpMethod.Post, "/v1/services/{service}/suspend");
    public static ApiRoute<JobItem> Resume => new(HttpMethod.Post, "/v1/services/{service}/resume");
}
