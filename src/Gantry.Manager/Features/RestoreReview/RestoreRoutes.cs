using Gantry.Manager.BlobStorage;
using Gantry.Manager.Changes;
using Gantry.Manager.State;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.RestoreReview;

/// <summary>The API route that confirms a restore.</summary>
internal sealed class RestoreRoutes(StateStore store, BlobStore blobs, TimeProvider time) : IApiRoutes
{
    public void Map(ApiRouteTable routes) =>
        routes.MapMutation(
            HttpMethods.Post,
            "/v1/cluster/restore/confirm",
            new RouteMetadata(
                AccessLevel.Admin,
                "Lets a restored manager take over the nodes. Containers that are not in the backup are removed."
            )
            {
                Request = typeof(ConfirmRestoreRequest),
                Response = typeof(RestoreItem),
            },
            ConfirmAsync
        );

    private async Task<ApiResponse> ConfirmAsync(MutatingApiRequest request)
    {
        request.RejectPrecondition("A restore");
        var isForced = request.Read(ApiJsonContext.Default.ConfirmRestoreRequest).Force;
        var outcome = await store.UpdateAsync(
            tx => RestoreTransitions.Confirm(tx, blobs.Contains, isForced, request.Actor, time.GetUtcNow()),
            request.IsDryRun,
            request.Aborted
        );
        return ApiResponse.FromJson(ChangeResponseMapper.GetResultOrThrow(outcome), ApiJsonContext.Default.RestoreItem);
    }
}
