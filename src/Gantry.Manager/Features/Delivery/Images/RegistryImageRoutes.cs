using Gantry.Client.Routes;
using Gantry.Manager.BlobStorage;
using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Images;
using Gantry.Store;
using Gantry.Wire.Images;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Delivery.Images;

/// <summary>The routes of the control API for images in the cluster's registry.</summary>
internal sealed class RegistryImageRoutes(
    StateStore store,
    TimeProvider time,
    RegistryAddresses addresses,
    BlobStore blobs,
    RemoveManifestOperation removal
) : IApiRoutes
{
    public void Map(ApiRouteTable routes)
    {
        routes.MapMutation(
            ImageApi.Remove,
            new RouteMetadata(
                AccessLevel.Write,
                "Removes a tag from the cluster's registry, and its image unless another tag or a stack needs it."
            )
            {
                ForStacks = StackScopedRoleAccess.Any,
            },
            RemoveAsync
        );
        routes.MapStream(
            ImageApi.Export,
            new RouteMetadata(AccessLevel.Read, "Returns an image of the cluster's registry, for 'docker load'.")
            {
                ForStacks = StackScopedRoleAccess.Any,
                ContentType = "application/x-tar",
                Problems = [404],
                Query =
                [
                    ("name", "Name of the image, with a tag or a digest."),
                    ("architecture", "The image to choose from an index (default: amd64)."),
                ],
            },
            ExportAsync
        );
    }

    private async Task<ImageRemoval> RemoveAsync(MutatingApiRequest<ImageSelection> request)
    {
        request.RejectPrecondition("An image");
        var (repository, reference) = ParseName(request.ReadBody().Image, request.Caller, isChange: true);
        var result = await removal.RemoveAsync(repository, reference, cascades: true, request.Context, request.Aborted)
            ?? throw CreateNotFoundError(repository, reference);
        request.Announce(
            result.IsDeleted
                ? ChangeReview.Destructive(
                    repository,
                    $"Image {result.Image} is deleted from the cluster's registry. No stack runs it, or can roll back to it."
                )
                : ChangeReview.Disruptive(
                    $"The tag {result.Image} is removed. The image stays, because another tag or a stack needs it."
                )
        );
        return result;
    }

    private async Task ExportAsync(HttpContext http, CancellationToken ct)
    {
        var (repository, reference) = ParseName(http.GetQueryText("name") ?? "", http.Caller, isChange: false);
        var state = store.Current;
        var manifest = state.FindManifest(repository, reference) ?? throw CreateNotFoundError(repository, reference);
        var platform = new ImagePlatform("linux", http.GetQueryText("architecture") ?? "amd64");
        try
        {
            var image = await RegistryImageReader.OpenAsync(state, blobs, manifest, platform, time, ct);
            http.Response.ContentType = "application/x-tar";
            await ImageArchive.WriteAsync(image, http.Response.Body, ct);
        }
        catch (RegistryException ex)
        {
            throw ApiProblemFactory.CreateNotFound($"Cannot export image {manifest.GetIdentity()}. {ex.Message}");
        }
    }

    private (string Repository, string Reference) ParseName(string text, Caller caller, bool isChange)
    {
        var image = addresses.Normalize(text);
        if (!ClusterRegistry.Contains(image))
            throw ApiProblemFactory.CreateInvalidRequest(
                $"'{image}' is not a name in the cluster's registry, such as {ClusterRegistry.Host}/shop/web:1.2. Images that are only on nodes are removed by 'gantry image prune'."
            );
        var name = ClusterRegistry.Parse(image);
        caller.RequireAccess(name.Repository, isChange);
        return name;
    }

    private static ApiProblemException CreateNotFoundError(string repository, string reference) =>
        ApiProblemFactory.CreateNotFound(
            $"Image {ClusterRegistry.FormatName(repository, reference)} not found. List images with 'gantry image ls'."
        );
}
