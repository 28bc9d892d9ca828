using Gantry.Model.Api;

namespace Gantry.Client.Routes;

/// <summary>The routes for stacks.</summary>
public static class StackApi
{
    public static ApiRoute<ListResponse<StackItem>> List => new(HttpMethod.Get, "/v1/stacks");
    public static ApiRoute<StackItem> Get => new(HttpMethod.Get, "/v1/stacks/{name}");
    public static ApiRoute<DeployRequest, StackChangeResponse> Deploy => new(HttpMethod.Put, "/v1/stacks/{name}");
    public static ApiRoute<ChunkUploadRequest, ChunkUploadResponse> UploadChunks =>
        new(HttpMethod.Post, "/v1/stacks/{name}/chunks");
    public static ApiRoute<StackKeyItem> CreateKey => new(HttpMethod.Post, "/v1/stacks/{name}/key");
    public static ApiRoute<StackChangeResponse> Redeploy => new(HttpMethod.Post, "/v1/stacks/{name}/redeploy");
    public static ApiRoute<StackChangeResponse> RollBack => new(HttpMethod.Post, "/v1/stacks/{name}/rollback");
    public static ApiRoute<StackChangeResponse> Stop => new(HttpMethod.Post, "/v1/stacks/{name}/stop");
    public static ApiRoute<StackChangeResponse> Start => new(HttpMethod.Post, "/v1/stacks/{name}/start");
    public static ApiRoute<StackChangeResponse> TakeDown => new(HttpMethod.Post, "/v1/stacks/{name}/down");

    public static ApiRoute<StackChangeResponse> Remove => new(HttpMethod.Delete, "/v1/stacks/{name}");
    public static ApiRoute<ListResponse<ServiceItem>> ListServices => new(HttpMethod.Get, "/v1/stacks/{name}/services");
    public static ApiRoute<ListResponse<StackRevisionItem>> ListRevisions =>
        new(HttpMethod.Get, "/v1/stacks/{name}/revisions");
    public static ApiRoute<StatusReport> GetStatus => new(HttpMethod.Get, "/v1/status");

    public static ApiRoute<DeployInputs> GetInputs => new(HttpMethod.Get, "/v1/stacks/{name}/inputs");

    public static ApiRoute<ChangeVariablesRequest, StackChangeResponse> ChangeVariables =>
        new(HttpMethod.Post, "/v1/stacks/{name}/variables");

    public static ApiRoute<StackEditRequest, StackChangeResponse> Edit =>
        new(HttpMethod.Post, "/v1/stacks/{name}/edits");

    public static ApiRoute<DomainReport> CheckDomains => new(HttpMethod.Get, "/v1/stacks/{name}/domains");
    public static ApiRoute<VolumeDiskUsageResponse> MeasureVolumes =>
        new(HttpMethod.Get, "/v1/stacks/{name}/volume-uses");

    public static ApiRoute<StackFiles> GetFiles => new(HttpMethod.Get, "/v1/stacks/{name}/files");
    public static ApiRoute<StackConfig> GetConfig => new(HttpMethod.Get, "/v1/stacks/{name}/config");
    public static ApiRoute<StackRevisionDifference> Diff => new(HttpMethod.Get, "/v1/stacks/{name}/diff");
    public static ApiRoute<LogLine> ReadLogs => new(HttpMethod.Get, "/v1/stacks/{name}/logs");
}
