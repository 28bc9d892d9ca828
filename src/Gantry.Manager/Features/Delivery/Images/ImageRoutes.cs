using Gantry.Client.Routes;
using Gantry.Manager.BlobStorage;
using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Images;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Features.Delivery.Images;

/// <summary>The API routes for images.</summary>
internal sealed class ImageRoutes(
    StateStore store,
    BlobStore blobs,
    ImageDigestLookup digests,
    ImagePruner pruner,
    ImageUploadRelay uploads,
    RegistryAddresses addresses
) : IApiRoutes
{
    public void Map(ApiRouteTable routes)
    {
        routes.MapList(
            ImageApi.List,
            "Returns all images that services use, or that are on a node or in the cluster's registry.",
            _ => ImageLists.Create(blobs)
        );
        routes.MapMutation(
            ImageApi.Prune,
            new RouteMetadata(
                AccessLevel.Operate,
                "Removes the images that no container or stored revision uses: those that Gantry put on the nodes, and those without a tag in the cluster's registry."
            )
            {
                NeedsCurrentState = true,
            },
            async request =>
            {
                request.RejectPrecondition("An image");
                var pruned = await pruner.PruneAsync(request.Context, request.Aborted);
                request.Announce(ImagePruner.Review(pruned));
                return pruned;
            }
        );

        // This route requires write access, like a pull, because it makes a node connect to a registry address that the
        // caller chooses.
        routes.MapRead(
            AccessLevel.Write,
            StackScopedRoleAccess.Any,
            ImageApi.GetDigest,
            "Returns the digest that an image's tag points to in its registry, or why it is unknown.",
            async (http, ct) =>
            {
                var image = addresses.Normalize(
                    http.GetQueryText("name") ?? throw ApiProblemFactory.CreateInvalidRequest("name is missing.")
                );
                if (ClusterRegistry.Contains(image))
                    http.Caller.RequireAccess(ClusterRegistry.Parse(image).Repository, isChange: false);
                ApiProblemFactory.ThrowIfForbidden(
                    http.Caller.CheckHostAccess(
                        StackHostPrivilegeDetector.InspectImage(store.Current, $"image {image}", image)
                    )
                );
                var found = await digests.ResolveAsync(image, http.Caller.Stack, [], ct);
                return new ImageTagResolution(found.Digest, found.Problem);
            },
            ("name", "Image name and tag, for example ghcr.io/org/app:1.2.")
        );
        routes.MapStream(
            ImageApi.Upload,
            new RouteMetadata(
                AccessLevel.Write,
                $"Stores an image on a node, or in the cluster's registry if its name is there. Send the image over a WebSocket with sub-protocol {ImageOffer.Protocol}."
            )
            {
                ForStacks = StackScopedRoleAccess.Any,
                ContentType = "application/octet-stream",
                Problems = [404, 409, 422, 503],
                Query =
                [
                    ("id", "ID of the image. If a node already has this image, that node is preferred."),
                    (
                        "name",
                        "Name and tag that the image gets on the node. Without the role operator or the allow rule image.name it gets none, and the result has a warning."
                    ),
                    (
                        "node",
                        "Node that receives the image (default: one with an earlier version of it, or else the one with the most free disk space)."
                    ),
                    (
                        "stack",
                        "Stack that the image is for. A caller with roles in single stacks sends all that this stack's images lack."
                    ),
                    ("service", "Service that the image is for. Only what differs from its previous image is sent."),
                ],
            },
            uploads.RunAsync
        );
    }
}
