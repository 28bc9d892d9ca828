using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Nodes;
using Gantry.Orchestration.Planning;
using Gantry.Orchestration.Volumes;
using Gantry.Store;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Data.Volumes;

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
            MoveAsync
        );
        routes.MapMutation(
            VolumeApi.CancelMove,
            Describe("Cancels the move of a volume. Its data stays where it is."),
            CancelMoveAsync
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
            ResetAsync
        );
        routes.MapRead(
            VolumeApi.GetProgress,
            "Returns whether the services of a volume are ready again, after it got other data.",
            ReadProgress,
            (
                "since",
                "When it got that data (default: now). Services that are not ready five minutes later have failed."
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

    private ChangeProgress ReadProgress(HttpContext http)
    {
        var (state, name, now) = (store.Current, http.GetRouteText("volume"), time.GetUtcNow());
        return VolumeItemMapper.Find(state, name) is null
            ? throw ApiProblemFactory.CreateFullNameNotFound("volume", name)
            : VolumeUserProgress.Read(
                state,
                [name],
                http.GetQueryTime("since") ?? now,
                now,
                $"The data of volume {name} is in place."
            );
    }

    private void ReportRestart(MutatingApiRequest request, string volume) =>
        request.ReportProgressAt(VolumeApi.GetProgress.Bind(volume).WithQuery("since", $"{time.GetUtcNow():O}"));

    private async Task<VolumeItem> MoveAsync(MutatingApiRequest<VolumeMoveRequest> request)
    {
        var item = await ChangeAsync(request, request.ReadBody, (context, name, body) =>
            VolumeHomeOperations.Move(
                context,
                name,
                FindNode(context, body.From),
                context.Tx.State.ResolveNode(body.To)
            )
        );
        if (request.WantsReview)
            request.Announce(VolumeReviews.ForMove(store.Current, item));
        if (item.Move is { Message: null } move)
            request.ReportOperationProgress(move.Operation);
        return item;
    }

    private async Task<VolumeItem> CancelMoveAsync(MutatingApiRequest request)
    {
        var item = await ChangeAsync(
            request,
            () => new NoContent(),
            (context, name, _) => VolumeHomeOperations.CancelMove(context, name)
        );
        request.Announce(
            ChangeReview.Harmless($"The move of {item.Name} is cancelled. Its data stays on node {item.Move?.From}.")
        );
        return item;
    }

    private async Task<VolumeItem> ResetAsync(MutatingApiRequest<VolumeResetRequest> request)
    {
        var item = await ChangeAsync(request, request.ReadBody, (context, name, body) =>
            VolumeHomeOperations.Reset(context, name, FindNode(context, body.Node))
        );
        if (request.WantsReview)
            request.Announce(VolumeReviews.ForReset(store.Current, item.Name));
        ReportRestart(request, item.Name);
        return item;
    }

    private async Task<VolumeItem> UseAsync(MutatingApiRequest<VolumeUseRequest> request)
    {
        request.RejectPrecondition("A volume");
        var (volume, body) = (request.Http.GetRouteText("volume"), request.ReadBody());
        var item = await UseAsync(request, volume, body);
        if (request.WantsReview)
            request.Announce(VolumeReviews.ForUse(store.Current, volume, body));
        ReportRestart(request, volume);
        return item;
    }

    private async Task<VolumeItem> UseAsync(MutatingApiRequest request, string volume, VolumeUseRequest body)
    {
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
