using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Orchestration.Planning;
using Gantry.Manager.Orchestration.Volumes;
using Gantry.Manager.State;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Nodes;

namespace Gantry.Manager.Features.Volumes;

/// <summary>The routes that show and change which node has the data of a volume.</summary>
internal sealed class VolumeHomeRoutes(
    StateStore store,
    TimeProvider time,
    VolumeCopyInspector volumeCopies,
    ChangeVolumeHomeOperation changeVolumeHome,
    UseKeptCopyOperation useKeptCopy
) : IApiRoutes
{
    public void Map(ApiRouteTable routes)
    {
        routes.MapMutation(
            VolumeApi.Move,
            Describe(
                "Starts to move the data of a volume to another node. The member move of the volume shows its progress and result."
            ),
            request =>
                ChangeAsync(request, request.ReadBody, (context, name, body) =>
                    VolumeHomeOperations.Move(
                        context,
                        name,
                        FindNode(context, body.From),
                        context.Tx.State.ResolveNode(body.To)
                    )
                )
        );
        routes.MapMutation(
            VolumeApi.CancelMove,
            Describe("Cancels the move of a volume. Its data stays where it is."),
            request =>
                ChangeAsync(
                    request,
                    () => new NoContent(),
                    (context, name, _) => VolumeHomeOperations.CancelMove(context, name)
                )
        );
        routes.MapMutation(
            VolumeApi.Use,
            Describe("Makes a stale, kept or standby copy of a volume the current one. The previous data is kept."),
            UseAsync
        );
        routes.MapMutation(
            VolumeApi.Reset,
            Describe(
                "Gives up the lost data of a volume, so that its tasks start with an empty one. No copy is deleted."
            ),
            request =>
                ChangeAsync(request, request.ReadBody, (context, name, body) =>
                    VolumeHomeOperations.Reset(context, name, FindNode(context, body.Node))
                )
        );
        routes.MapRead(
            NodeApi.GetDrainPlan,
            "Returns the volumes and tasks that cannot leave a node by themselves if it is drained.",
            http =>
                DrainPlanBuilder.Build(
                    store.Current,
                    store.Current.ResolveNode(http.GetRouteText("node")),
                    time.GetUtcNow()
                )
        );
    }

    private static RouteMetadata Describe(string summary) =>
        new(AccessLevel.Operate, summary) { NeedsCurrentState = true };

    private static Node? FindNode(ChangeContext context, string? name) =>
        name is null ? null : context.Tx.State.ResolveNode(name);

    private async Task<VolumeItem> UseAsync(MutatingApiRequest<VolumeUseRequest> request)
    {
        request.RejectPrecondition("A volume");
        var (volume, body) = (request.Http.GetRouteText("volume"), request.ReadBody());
        if (body.Copy is not null && body.Copy != volume)
        {
            var item = await useKeptCopy.RunAsync(volume, body, request.Context, request.Aborted);
            await volumeCopies.WaitForStopRequestsAsync(volume, request.Aborted);
            return item;
        }

        var node = body.Node
            ?? throw ApiProblemFactory.CreateInvalidRequest("Name the copy to use with 'node' or 'copy'.");
        return await ChangeAsync(
            request,
            () => body,
            (context, name, _) =>
                VolumeHomeOperations.Use(
                    context,
                    name,
                    context.Tx.State.ResolveNode(node),
                    FindNode(context, body.From)
                )
        );
    }

    private async Task<VolumeItem> ChangeAsync<TBody>(
        MutatingApiRequest request,
        Func<TBody> readBody,
        Func<ChangeContext, string, TBody, string?> change
    )
    {
        request.RejectPrecondition("A volume");
        var (name, body) = (request.Http.GetRouteText("volume"), readBody());
        if (body is not NoContent)
            await volumeCopies.RefreshAsync([name], request.Aborted);
        if (VolumeItemMapper.Find(store.Current, name) is null && store.Current.FindCopies(name).Count == 0)
            throw ApiProblemFactory.CreateNotFound($"No volume '{name}' found. List volumes with 'gantry volume ls'.");
        var item = await changeVolumeHome.RunAsync(
            context => change(context, name, body),
            state => VolumeItemMapper.Find(state, name) ?? new VolumeItem(name, null, "local", false, [], []),
            request.Context,
            request.Aborted
        );

        // Clients follow the restart in the task list, so the list must already show it.
        await volumeCopies.WaitForStopRequestsAsync(name, request.Aborted);
        return item;
    }
}
