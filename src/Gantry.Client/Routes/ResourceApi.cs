using Gantry.Model.Api;
using Gantry.Model.Provisioning;

namespace Gantry.Client.Routes;

/// <summary>The routes for shared volumes, S3 stores, Swarms and K3s clusters.</summary>
public static class ResourceApi
{
    public static ApiRoute<S3AccessItem> GetS3Credentials =>
        new(HttpMethod.Get, "/v1/s3-stores/{resource}/credentials");
    public static ApiRoute<KubeconfigItem> GetKubeconfig =>
        new(HttpMethod.Get, "/v1/k3s-clusters/{resource}/kubeconfig");
    public static ApiRoute<SwarmDeployRequest, NodeOperationItem> DeployToSwarm =>
        new(HttpMethod.Post, "/v1/swarms/{resource}/stacks");

    public static ApiRoute<ListResponse<ResourceItem>> List(ResourceKind kind) => new(HttpMethod.Get, GetPath(kind));

    public static ApiRoute<ResourceItem> Get(ResourceKind kind) => new(HttpMethod.Get, $"{GetPath(kind)}/{{resource}}");

    public static ApiRoute<ResourceSpec, ResourceItem> Put(ResourceKind kind) =>
        new(HttpMethod.Put, $"{GetPath(kind)}/{{resource}}");

    public static ApiRoute<ResourceItem> Remove(ResourceKind kind) =>
        new(HttpMethod.Delete, $"{GetPath(kind)}/{{resource}}");

    private static string GetPath(ResourceKind kind) => $"/v1/{ResourceKindNames.Get(kind).Path}";
}
