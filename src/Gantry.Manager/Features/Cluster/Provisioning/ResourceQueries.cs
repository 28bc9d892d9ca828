using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.NodeOperations;
using Gantry.Model.Provisioning;
using Gantry.Store;

namespace Gantry.Manager.Features.Cluster.Provisioning;

/// <summary>Reads provisioned resources from a snapshot, and derives their state. Pure.</summary>
internal static class ResourceQueries
{
    extension(Snapshot state)
    {
        public ProvisionedResource? FindResource(ResourceKind kind, string name) =>
            state.FindByName<ProvisionedResource>(ResourceKindNames.Get(kind).GetSubject(name));

        /// <exception cref="ApiProblemException">It does not exist.</exception>
        public ProvisionedResource GetResource(ResourceKind kind, string name) =>
            state.FindResource(kind, name)
            ?? throw ApiProblemFactory.CreateNotFound(
                $"No {ResourceKindNames.Get(kind).Noun} '{name}' found. List them with 'gantry {ResourceKindNames.Get(kind).Command} ls'."
            );

        public ResourceItem ToItem(ProvisionedResource resource)
        {
            var batch = state.GetLatestBatch(resource.Subject);
            var (status, problem) = GetStatus(state, resource, batch);
            return new ResourceItem(
                resource.Kind,
                resource.Name,
                status,
                problem,
                resource.Spec,
                [
                    .. resource
                        .Members.Where(member => member is { IsServer: true, IsLeaving: false })
                        .Select(member => member.Name),
                ],
                resource.Version,
                batch.Find(operation => operation.IsActive)?.Batch,
                resource.CreatedAt
            );
        }
    }

    private static (string State, string? Problem) GetStatus(
        Snapshot state,
        ProvisionedResource resource,
        List<NodeOperation> batch
    )
    {
        var stopped = batch.Find(operation =>
            operation.State is NodeOperationState.Failed or NodeOperationState.Cancelled
        );
        var failure = stopped is null
            ? null
            : $"{stopped.Problem} Continue with 'gantry operation retry {stopped.Id}'.";
        if (batch.Find(operation => operation.IsActive) is { } active)
            return (
                resource.IsRemoved ? ResourceItem.Removing : ResourceItem.Provisioning,
                failure ?? state.ToItem(active).Message
            );
        if (failure is not null || resource.Members.Any(member => member is not { IsJoined: true, IsLeaving: false }))
            return (ResourceItem.Failed, failure ?? "Its operations did not finish. Repair or remove it.");

        var drift = resource
            .Members.Where(member => member.Drift is not null)
            .Select(member => $"Node {member.Name}: {member.Drift}")
            .ToList();
        return drift.Count > 0 ? (ResourceItem.Drifted, string.Join(' ', drift)) : (ResourceItem.Ready, null);
    }
}
