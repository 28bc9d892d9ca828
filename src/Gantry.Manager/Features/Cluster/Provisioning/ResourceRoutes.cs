using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Backups;
using Gantry.Model.Ids;
using Gantry.Model.NodeOperations;
using Gantry.Model.Provisioning;
using Gantry.Store;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Cluster.Provisioning;

/// <summary>The API routes that list, create, change and remove resources. They are the same for all kinds.</summary>
internal sealed class ResourceRoutes(StateStore store, SharedVolumeHandler volumes, IdGenerator ids, TimeProvider time)
    : IApiRoutes
{
    public void Map(ApiRouteTable routes)
    {
        foreach (var names in ResourceKindNames.All)
        {
            var kind = names.Kind;
            routes.MapList(ResourceApi.List(kind), $"Returns the {names.Noun}s.", _ => CreateList(kind));
            routes.MapItem(ResourceApi.Get(kind), $"Returns one {names.Noun}.", (http, state) =>
            {
                var resource = Get(state, kind, http);
                return (state.ToItem(resource), $"\"{resource.Version}\"");
            });
            routes.MapMutation(
                ResourceApi.Put(kind),
                CreateMetadata(
                    $"Creates or changes one {names.Noun}, or repairs it if it has failed or drifted. Operations carry that out."
                ) with
                {
                    Headers = ApiRouteTable.CreationHeaders,
                },
                request => PutAsync(request, kind)
            );
            routes.MapMutation(
                ResourceApi.Remove(kind),
                CreateMetadata($"Queues the operations that remove one {names.Noun} from its nodes.") with
                {
                    Query = [("deleteData", "If true, also deletes its data. A Swarm refuses this.")],
                },
                request => RemoveAsync(request, kind)
            );
        }
    }

    private static RouteMetadata CreateMetadata(string summary) =>
        new(AccessLevel.Admin, summary) { NeedsCurrentState = true };

    private static ProvisionedResource Get(Snapshot state, ResourceKind kind, HttpContext http) =>
        state.GetResource(kind, http.GetRouteText("resource"));

    private static WatchableList<ResourceItem> CreateList(ResourceKind kind) =>
        new(
            state =>
                state
                    .GetAll<ProvisionedResource>()
                    .Where(resource => resource.Kind == kind)
                    .Select(resource => state.ToItem(resource)),
            item => item.Name,
            (state, name) => state.FindResource(kind, name) is { } resource ? state.ToItem(resource) : null,
            (_, change) =>
                change switch
                {
                    ObjectChange.Of<ProvisionedResource> { Latest: var resource } when resource.Kind == kind =>
                    [
                        resource.Name,
                    ],
                    ObjectChange.Of<NodeOperation> { Latest.Subject: var subject }
                        when subject.Split('/') is [var prefix, var name]
                            && prefix == ResourceKindNames.Get(kind).Command => [name],
                    _ => [],
                }
        );

    private static void CheckPreconditions(MutatingApiRequest request, ProvisionedResource? resource)
    {
        if (request.MustBeNew && resource is not null)
            throw ApiProblemFactory.CreatePreconditionFailed(
                new PreconditionFailure(
                    $"The {resource} already exists. Choose another name. If it has failed, see 'gantry operation ls', and repair it.",
                    NamesCommand: true
                )
            );
        if ((request.MustExist && resource is null) || (request.IfMatch is { } seen && seen != $"{resource?.Version}"))
            throw ApiProblemFactory.CreatePreconditionFailed(
                "It was changed or removed in the meantime. Read it again, and retry."
            );
    }

    private Task<ResourceItem> PutAsync(MutatingApiRequest<ResourceSpec> request, ResourceKind kind)
    {
        var (name, spec) = (request.Http.GetRouteText("resource"), request.ReadBody());
        return ChangeAsync(request, change =>
        {
            CheckPreconditions(request, change.Tx.State.FindResource(kind, name));
            return ResourceChanges.Put(change, kind, name, spec);
        });
    }

    private async Task<ResourceItem> RemoveAsync(MutatingApiRequest request, ResourceKind kind)
    {
        if (kind == ResourceKind.Volume)
            await volumes.RemoveMountsAsync(
                Get(store.Current, kind, request.Http).Name,
                new RequestContext(request.Caller, IsDryRun: true),
                request.Aborted
            );

        return await ChangeAsync(request, change =>
        {
            var resource = Get(change.Tx.State, kind, request.Http);
            CheckPreconditions(request, resource);
            if (
                resource.Spec.S3 is { } s3
                && change.Tx.State.FindByName<BackupSettings>(BackupSettings.Name)?.S3?.Endpoint.TrimEnd('/')
                    == s3.GetEndpoint()
            )
                throw ApiProblemFactory
                    .CreateRefused($"Scheduled backups go to {resource}.")
                    .WithNextStep(DataNextSteps.ChangeBackupStorage());
            return ResourceChanges.Remove(change, resource, request.Http.GetQueryFlag("deleteData"));
        });
    }

    private async Task<ResourceItem> ChangeAsync(
        MutatingApiRequest request,
        Func<ChangeContext, ProvisionedResource> apply
    )
    {
        var (item, review) = await store.UpdateAsync(
            tx =>
            {
                var resource = apply(new ChangeContext(tx, request.Actor, time.GetUtcNow(), ids));
                return (
                    tx.State.ToItem(resource),
                    Review(tx.Base.FindResource(resource.Kind, resource.Name), resource)
                );
            },
            request.IsDryRun,
            request.Aborted
        );
        request.Announce(review);
        if (item.Batch is { } batch)
            request.ReportOperationProgress(batch);
        return item;
    }

    private static ChangeReview Review(ProvisionedResource? before, ProvisionedResource after)
    {
        var nodes = Wording.List(after.Spec.Nodes);
        if (after is { IsRemoved: true, DeletesData: true })
            return ChangeReview.Destructive(
                after.Name,
                $"The {after} is removed from {nodes}, and its data is deleted."
            );
        if (after.IsRemoved)
            return ChangeReview.Disruptive(
                $"The {after} is removed from {nodes}. Its {(after.Kind == ResourceKind.Swarm ? "volumes are" : "data is")} kept."
            );
        if (before is null)
            return ChangeReview.Disruptive($"The {after} is set up on {nodes}.");
        if (before.Version == after.Version)
            return ChangeReview.Harmless($"The {after} stays as it is, on {nodes}.");

        var leaving = before.Spec.Nodes.Except(after.Spec.Nodes).ToList();
        return ChangeReview.Disruptive(
            $"The {after} is set up again on {nodes}.",
            leaving is [] ? null : $"It is removed from {Wording.List(leaving)}."
        );
    }
}
