using System.Text.Json;
using Gantry.Manager.Api.Streams;
using Gantry.Manager.Api.Watch;
using Gantry.Manager.Control;
using Gantry.Model.Api;
using Gantry.Model.Wire;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Api.Routes;

internal static class ImageVolumeNetworkRoutes
{
    public static void MapResources(this ApiRouteTable routes, ControlApiDependencies api)
    {
        var (volumes, networks) = (WatchableLists.Volumes(), WatchableLists.Networks());
        routes.List("/v1/images", "Returns all images that services use or that are on a node.", _ => WatchableLists.Images());
        routes.Answer(
            HttpMethods.Post,
            "/v1/images/prune",
            new RouteMetadata(AccessLevel.Operate, "Removes the images that Gantry put on the nodes and that no container or stored revision uses.")
            {
                Response = typeof(ImagePruneResponse),
            },
            async request =>
            {
                request.RefuseCondition("An image");
                var pruned = await new ImagePruner(api).PruneAsync(request.Actor, request.IsDryRun, request.Aborted);
                return new ApiResponse(200, JsonSerializer.SerializeToUtf8Bytes(pruned, ApiJsonContext.Default.ImagePruneResponse));
            });

        // A node asks the registry, which can be any address that it reaches: this is for those who may let nodes pull from it.
        routes.Read(
            AccessLevel.Write,
            StackScopedRoleAccess.Any,
            "/v1/images/digest",
            "Returns the digest that an image's tag points to in its registry, or why it is unknown.",
            async (http, ct) =>
            {
                var image = http.QueryText("name") ?? throw ApiProblemFactory.InvalidRequest("name is missing.");
                ApiProblemFactory.ThrowIf(http.Caller.RefuseReach(StackHostPrivilegeDetector.OfImage(api.Store.Current, $"image {image}", image)));
                var found = await api.Commands.Images.ResolveAsync(image, [], ct);
                return new ImageTagResolution(found.Digest, found.Problem);
            },
            ApiJsonContext.Default.ImageTagResolution,
            ("name", "Image name and tag, for example ghcr.io/org/app:1.2."));
        routes.Stream(
            "/v1/images/upload",
            new RouteMetadata(AccessLevel.Write, $"Stores an image on a node. Send the image over a WebSocket with sub-protocol {ImageOffer.Protocol}.")
            {
                ForStacks = StackScopedRoleAccess.Any,
                ContentType = "application/octet-stream",
                Problems = [404, 409, 422, 503],
                Query =
                [
                    ("id", "ID of the image. If a node already has this image, that node is preferred."),
                    ("name", "Name and tag that the image gets on the node. Without the role operator or the allow rule image.name it gets none, and the result has a warning."),
                    ("node", "Node that receives the image (default: the one with the most free disk space)."),
                ],
            },
            new ImageUploadRelay(api).RunAsync,
            HttpMethods.Get,
            HttpMethods.Connect);
        routes.MapVolumeHomes(api);
        routes.List("/v1/volumes", "Returns the volumes of the cluster.", _ => volumes);
        routes.One(
            "/v1/volumes/{volume}",
            "Returns the volume with this full name, for example shop_data.",
            (http, state) => (volumes.Find(state, http.RouteText("volume")) ?? throw Missing("volume", http.RouteText("volume")), null),
            ApiJsonContext.Default.VolumeItem);
        routes.Answer(
            HttpMethods.Delete,
            "/v1/volumes/{volume}",
            new RouteMetadata(AccessLevel.Write, "Removes a volume and its data. Fails if a service uses the data; a stale copy can always be removed.")
            {
                Response = typeof(VolumeItem),
                Query = [("node", "Only remove the volume from this node (default: from all nodes).")],
            },
            async request =>
            {
                request.RefuseCondition("A volume");
                var (name, state) = (request.Http.RouteText("volume"), api.Store.Current);
                var item = volumes.Find(state, name) ?? throw Missing("volume", name);
                var nodes = VolumeLocator.ToRemove(state, name, request.Http.QueryText("node"));
                var removed = ChangeResponseMapper.Done(await api.Commands.RemoveVolume.RunAsync(name, nodes, request.Caller, request.IsDryRun, request.Aborted));
                return new ApiResponse(200, JsonSerializer.SerializeToUtf8Bytes(item with { Nodes = removed, StaleNodes = [.. item.StaleNodes.Intersect(removed)] }, ApiJsonContext.Default.VolumeItem));
            });
        routes.Read(
            "/v1/volume-uses",
            "How many containers mount each volume on each node and, with size=true, the size of each volume.",
            (http, ct) => new VolumeDiskUsageCollector(api).ReadAsync(http.QueryFlag("size"), ct),
            ApiJsonContext.Default.VolumeDiskUsageResponse,
            ("size", "If true, includes the sizes. Docker has to read all files in the volumes for this, which can take minutes."));
        routes.Stream(
            "/v1/volumes/{volume}/archive",
            new RouteMetadata(AccessLevel.Write, "Returns the content of a volume as a tar archive. Its last entry contains the checksum of everything before it.")
            {
                ContentType = "application/x-tar",
                Problems = [404, 409, 422, 503],
                Query =
                [
                    ("node", "Node to read the volume from (default: the one with the current data)."),
                    ("pause", "If true, pauses the containers that use the volume while it is read."),
                ],
            },
            new VolumeBackupRelay(api).BackUpAsync);
        routes.Stream(
            "/v1/volumes/{volume}/restore",
            new RouteMetadata(AccessLevel.Write, $"Replaces the content of a volume with a backup. Send the backup over a WebSocket with sub-protocol {VolumeOperationResult.Protocol}.")
            {
                ContentType = "application/octet-stream",
                Problems = [404, 409, 422, 503],
                Query =
                [
                    ("node", "Node to write the volume to (default: the one with the current data). On another node, the result is a stale copy."),
                    ("force", "If true, stops the tasks that use a local volume, and starts them again after the restore."),
                ],
            },
            new VolumeBackupRelay(api).RestoreAsync,
            HttpMethods.Get,
            HttpMethods.Connect);
        routes.Read(
            "/v1/network-status",
            "Returns the current network status of each node: its connections to other nodes, and the container addresses to which it routes the traffic for each service.",
            (http, ct) => new NodeConnectivityCollector(api).ReadAsync(http.QueryText("service"), ct),
            ApiJsonContext.Default.ClusterNetworkStatus,
            ("service", "Only report problems of this service (full name), and problems that affect whole nodes."));
        routes.List("/v1/networks", "Returns the networks of the cluster.", _ => networks);
        routes.One(
            "/v1/networks/{network}",
            "Returns the network with this full name, for example shop_default.",
            (http, state) => (networks.Find(state, http.RouteText("network")) ?? throw Missing("network", http.RouteText("network")), null),
            ApiJsonContext.Default.NetworkItem);
    }

    private static ApiProblemException Missing(string kind, string name) =>
        ApiProblemFactory.NotFound($"No {kind} '{name}' found. List them with their full names: GET /v1/{kind}s.");
}
