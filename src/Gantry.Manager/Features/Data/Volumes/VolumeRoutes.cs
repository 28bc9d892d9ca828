using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Provisioning;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Features.Data.Volumes;

/// <summary>The API routes for volumes.</summary>
internal sealed class VolumeRoutes(
    StateStore store,
    VolumeDiskUsageCollector diskUsage,
    RemoveVolumeOperation removeVolume,
    VolumeBackupRelay backups
) : IApiRoutes
{
    public void Map(ApiRouteTable routes)
    {
        var volumes = VolumeLists.Create();
        routes.MapList(VolumeApi.List, "Returns the volumes of the cluster.", _ => volumes);
        routes.MapItem(VolumeApi.Get, "Returns the volume with this full name, for example shop_data.", (http, state) =>
            (
                volumes.Find(state, http.GetRouteText("volume"))
                    ?? throw ApiProblemFactory.CreateFullNameNotFound("volume", http.GetRouteText("volume")),
                null
            )
        );
        routes.MapMutation(
            VolumeApi.Remove,
            new RouteMetadata(
                AccessLevel.Write,
                "Removes a volume and its data. Fails if a service uses the data; a stale copy can always be removed."
            )
            {
                NeedsCurrentState = true,
                Query =
                [
                    ("node", "Only remove the volume from this node (default: from all nodes)."),
                    ("copies", "If true, also removes its kept and standby copies."),
                ],
            },
            RemoveAsync
        );
        routes.MapRead(
            VolumeApi.GetDiskUsage,
            "How many containers mount each volume on each node and, with size=true, the size of each volume.",
            (http, ct) => diskUsage.ReadAsync(http.GetQueryFlag("size"), ct),
            (
                "size",
                "If true, includes the sizes. Docker has to read all files in the volumes for this, which can take minutes."
            )
        );
        routes.MapRead(
            StackApi.MeasureVolumes,
            "The size of each volume of a stack on each node. The nodes list all files of these volumes for it.",
            (http, ct) =>
                diskUsage.MeasureAsync(store.Current, store.Current.ResolveStack(http.GetRouteText("name")).Name, ct)
        );
        routes.MapStream(
            VolumeApi.BackUp,
            new RouteMetadata(
                AccessLevel.Write,
                "Returns the content of a volume as a tar archive. Its last entry contains the checksum of everything before it."
            )
            {
                ContentType = "application/x-tar",
                Problems = [404, 409, 422, 503],
                Query =
                [
                    ("node", "Node to read the volume from (default: the one with the current data)."),
                    (
                        "pause",
                        "If true, pauses the containers that use the volume, so that the archive shows one moment."
                    ),
                    ("maxPause", "Ends a pause that takes longer, and fails the request (default: 5m)."),
                ],
            },
            backups.BackUpAsync
        );
        routes.MapStream(
            VolumeApi.Restore,
            new RouteMetadata(
                AccessLevel.Write,
                $"Replaces the content of a volume with a backup. Send the backup over a WebSocket with sub-protocol {VolumeOperationResult.Protocol}."
            )
            {
                ContentType = "application/octet-stream",
                Problems = [404, 409, 422, 503],
                Query =
                [
                    (
                        "node",
                        "Node to write the volume to (default: the one with the current data). On another node, the result is a stale copy."
                    ),
                    (
                        "force",
                        "If true, stops the tasks that use a local volume, and starts them again after the restore."
                    ),
                ],
            },
            backups.RestoreAsync
        );
    }

    private async Task<VolumeItem> RemoveAsync(MutatingApiRequest request)
    {
        request.RejectPrecondition("A volume");
        var name = request.Http.GetRouteText("volume");
        var node = request.Http.GetQueryText("node");
        var state = store.Current;
        var subject = ResourceKindNames.Get(ResourceKind.Volume).GetSubject(name);
        if (node is null && state.FindByName<ProvisionedResource>(subject) is not null)
            throw ApiProblemFactory.CreateVolumeIsShared(name);

        var item = VolumeItemMapper.Find(state, name) ?? throw ApiProblemFactory.CreateFullNameNotFound("volume", name);
        var copies = item.Copies.Select(copy => copy.Name).Where(copy => copy != name).Distinct().ToList();
        var removesCopies = request.Http.GetQueryFlag("copies");
        var nodes = VolumeLocator.ToRemove(state, name, node);
        if (nodes.Count == 0 && state.FindVolume(name) is null && !removesCopies)
            throw ApiProblemFactory
                .CreateRefused($"Only copies of volume {name} are left.")
                .WithNextStep(DataNextSteps.RemoveCopies(name, string.Join(' ', copies)));

        // All nodes are checked first, because a copy may be all that is left of a volume whose node is down.
        var further = (removesCopies ? copies : []).ToDictionary(
            copy => copy,
            copy => VolumeLocator.ToRemove(state, copy, node)
        );
        var removed = await removeVolume.RunAsync(
            name,
            nodes,
            isEverywhere: node is null,
            request.Context,
            request.Aborted
        );
        foreach (var (copy, holders) in further)
            await removeVolume.RunAsync(copy, holders, isEverywhere: node is null, request.Context, request.Aborted);
        if (request.WantsReview)
            request.Announce(VolumeReviews.ForRemoval(state, name, further.Prepend(new(name, nodes))));

        return item with
        {
            Nodes = removed,
            StaleNodes = [.. item.StaleNodes.Intersect(removed)],
        };
    }
}
