using Gantry.Manager.BlobStorage;
using Gantry.Manager.Changes;
using Gantry.Manager.Features.Delivery.Images;
using Gantry.Manager.Transport;
using Gantry.Model.Images;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Delivery.RegistryApi;

/// <summary>
/// Routes the OCI distribution API. A repository's name contains slashes, so paths are matched from their end.
/// source: OCI distribution specification 1.1, "Endpoints"
/// </summary>
internal sealed class DistributionRoutes(BlobEndpoints blobs, ManifestEndpoints manifests) : IApiRoutes
{
    public const string Root = "/v2";
    public const string DigestHeader = "Docker-Content-Digest";

    public void Map(ApiRouteTable routes)
    {
        Map(AccessLevel.Read, "Pulls from the cluster's registry.", HttpMethods.Get, HttpMethods.Head);
        Map(
            AccessLevel.Write,
            "Pushes to the cluster's registry, or deletes from it.",
            HttpMethods.Post,
            HttpMethods.Patch,
            HttpMethods.Put,
            HttpMethods.Delete
        );

        void Map(AccessLevel access, string summary, params string[] methods) =>
            routes.MapUndeclared(
                $"{Root}/{{**path}}",
                new RouteMetadata(access, summary) { ForStacks = StackScopedRoleAccess.Any, AcceptsAnyQuery = true },
                (http, ct) => ServeAsync(http, isChange: access == AccessLevel.Write, ct),
                methods
            );
    }

    private Task ServeAsync(HttpContext http, bool isChange, CancellationToken ct) =>
        http.GetRouteText("path").TrimEnd('/').Split('/') switch
        {
            [""] when !isChange => ApiRouteTable.WriteAsync(http, new ApiResponse(200, [.. "{}"u8])),
            ["_catalog"] when !isChange => manifests.ListRepositoriesAsync(http),
            [.. var name, "tags", "list"] when !isChange => manifests.ListTagsAsync(http, Admit(http, name, isChange)),
            [.. var name, "manifests", var reference] => manifests.ServeAsync(
                http,
                Admit(http, name, isChange),
                reference,
                ct
            ),
            _ => ServeBlobAsync(http, isChange, ct),
        };

    private Task ServeBlobAsync(HttpContext http, bool isChange, CancellationToken ct) =>
        (http.Request.Method, http.GetRouteText("path").TrimEnd('/').Split('/')) switch
        {
            ("POST", [.. var name, "blobs", "uploads"]) => blobs.BeginAsync(http, Admit(http, name, isChange), ct),
            (not "POST", [.. var name, "blobs", "uploads", var id]) => blobs.ContinueAsync(
                http,
                Admit(http, name, isChange: true),
                id,
                ct
            ),
            ("GET" or "HEAD", [.. var name, "blobs", var digest]) => blobs.SendAsync(
                http,
                Admit(http, name, isChange),
                digest
            ),

            // A 404 for the referrers API makes clients keep signatures and other referrers under tags.
            _ => throw new RegistryException(
                isChange ? 405 : 404,
                RegistryErrorCode.Unsupported,
                "The cluster's registry does not support this request."
            ),
        };

    /// <returns>The repository.</returns>
    private static string Admit(HttpContext http, string[] segments, bool isChange)
    {
        var repository = string.Join('/', segments);
        if (!ClusterRegistry.IsRepository(repository))
            throw new RegistryException(
                400,
                RegistryErrorCode.NameInvalid,
                "A repository's name must look like shop/web: lowercase letters and digits, separated by . _ - or /."
            );
        http.Caller.RequireAccess(repository, isChange);
        return repository;
    }
}
