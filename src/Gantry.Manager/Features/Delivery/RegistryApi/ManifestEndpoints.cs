using Gantry.Manager.BlobStorage;
using Gantry.Manager.Changes;
using Gantry.Manager.Features.Delivery.Images;
using Gantry.Manager.Transport;
using Gantry.Model.Images;
using Gantry.Store;
using Gantry.Wire.Images;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Gantry.Manager.Features.Delivery.RegistryApi;

/// <summary>The endpoints for manifests and tags. <see cref="DistributionRoutes"/> has checked the caller's access.</summary>
internal sealed class ManifestEndpoints(
    StateStore store,
    BlobStore blobs,
    PushLeases leases,
    PushManifestOperation push,
    RemoveManifestOperation removal
)
{
    /// <param name="reference">A tag or a digest.</param>
    public Task ServeAsync(HttpContext http, string repository, string reference, CancellationToken ct) =>
        http.Request.Method switch
        {
            "GET" or "HEAD" => SendAsync(http, repository, reference, ct),
            "PUT" => StoreAsync(http, repository, reference, ct),
            "DELETE" => DeleteAsync(http, repository, reference, ct),
            _ => throw new RegistryException(405, RegistryErrorCode.Unsupported, "Push a manifest with PUT."),
        };

    public Task ListTagsAsync(HttpContext http, string repository) =>
        store.Current.GetManifests(repository).ToList() is { Count: > 0 } manifests
            ? ApiRouteTable.WriteAsync(
                http,
                new TagList(repository, SelectPage(http, manifests.SelectMany(manifest => manifest.Tags))),
                DistributionJsonContext.Default.TagList
            )
            : throw new RegistryException(404, RegistryErrorCode.NameUnknown, $"Repository {repository} not found.");

    public Task ListRepositoriesAsync(HttpContext http)
    {
        var names = store.Current.GetAll<RegistryManifest>().Select(manifest => manifest.Repository).Distinct();
        return ApiRouteTable.WriteAsync(
            http,
            new RepositoryList(SelectPage(http, names.Where(http.Caller.CanPull))),
            DistributionJsonContext.Default.RepositoryList
        );
    }

    // A manifest is served as it was pushed, whatever the client accepts: converting it would change its digest.
    private async Task SendAsync(HttpContext http, string repository, string reference, CancellationToken ct)
    {
        var manifest = store.Current.FindManifest(repository, reference)?.Descriptor;
        var isHead = HttpMethods.IsHead(http.Request.Method);

        // A client that pushes an index skips the manifests that exist. Without their files, it must push them again.
        if (
            manifest is null
            || (isHead && http.Caller.CanPush(repository) && leases.TryHold(repository, manifest.Digest) is null)
        )
            throw CreateUnknownError(repository);
        var json = await blobs.ReadAllAsync(manifest.Digest, ct);
        http.Response.Headers[DistributionRoutes.DigestHeader] = manifest.Digest;
        await ApiRouteTable.WriteAsync(http, new ApiResponse(StatusCodes.Status200OK, json, manifest.MediaType));
    }

    private async Task StoreAsync(HttpContext http, string repository, string reference, CancellationToken ct)
    {
        if (!ClusterRegistry.IsTag(reference) && !ClusterRegistry.IsDigest(reference))
            throw new RegistryException(
                400,
                RegistryErrorCode.ManifestInvalid,
                "A manifest needs a SHA-256 digest, or a tag of at most 128 letters, digits and . _ -."
            );
        if (http.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } limit)
            limit.MaxRequestBodySize = ManifestDocument.MaxBytes;
        using var body = new MemoryStream();
        await http.Request.Body.CopyToAsync(body, ct);
        var contentType = http.Request.ContentType?.Split(';')[0];
        var manifest = await push.RunAsync(repository, reference, body.ToArray(), contentType, http.Caller.Actor, ct);
        http.Response.StatusCode = StatusCodes.Status201Created;
        http.Response.Headers.Location =
            $"{DistributionRoutes.Root}/{repository}/manifests/{manifest.Descriptor.Digest}";
        http.Response.Headers[DistributionRoutes.DigestHeader] = manifest.Descriptor.Digest;
    }

    private async Task DeleteAsync(HttpContext http, string repository, string reference, CancellationToken ct) =>
        http.Response.StatusCode = await removal.RemoveAsync(
            repository,
            reference,
            cascades: false,
            new RequestContext(http.Caller),
            ct
        )
            is not null
            ? StatusCodes.Status202Accepted
            : throw CreateUnknownError(repository);

    private static List<string> SelectPage(HttpContext http, IEnumerable<string> names)
    {
        var last = http.GetQueryText("last");
        var rest = names.Where(name => string.CompareOrdinal(name, last) > 0).Order(StringComparer.Ordinal).ToList();
        if (http.GetQueryNumber("n", int.MaxValue) is not { } count || count >= rest.Count)
            return rest;
        if (count > 0)
            http.Response.Headers.Link = $"<{http.Request.Path}?n={count}&last={rest[count - 1]}>; rel=\"next\"";
        return rest[..count];
    }

    private static RegistryException CreateUnknownError(string repository) =>
        new(404, RegistryErrorCode.ManifestUnknown, $"Repository {repository} has no image with this tag or digest.");
}
