using System.Text.Json;
using Gantry.Manager.Changes;
using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Networks;
using Gantry.Model.Nodes;
using Gantry.Model.Provisioning;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Manager.Features.Cluster.Provisioning;

/// <summary>Stores what a user wants of a resource, and queues the operations that lead there. Pure.</summary>
/// <remarks>The methods throw <see cref="ApiProblemException"/> if they refuse the change.</remarks>
internal static class ResourceChanges
{
    /// <summary>Creates or changes a resource, or repairs one that has failed or drifted. Otherwise it changes nothing.</summary>
    public static ProvisionedResource Put(ChangeContext change, ResourceKind kind, string name, ResourceSpec spec)
    {
        var state = change.Tx.State;
        if (ResourceSpecValidator.Validate(kind, name, spec) is { } problem)
            throw ApiProblemFactory.CreateRefused(problem);

        var existing = state.FindResource(kind, name);
        spec = WithS3Type(state, existing, name, Complete(state, existing, spec));
        if (existing is not null && !NeedsChange(state, existing, spec))
            return existing;

        var resource = existing ?? Create(change, kind, name, spec);
        var isReconfigured =
            ToJson(resource.Spec with { Nodes = [], Manifest = null })
            != ToJson(spec with { Nodes = [], Manifest = null });
        resource = WithMembers(state, resource with { Spec = spec, Version = resource.Version + 1 });
        if (kind == ResourceKind.Swarm)
            resource = resource with
            {
                Swarm = resource.Swarm ?? new SwarmMembership(resource.Id, resource.Members[0].Address),
            };
        if (kind == ResourceKind.Volume)
            SharedVolumeChanges.EnsureRecord(change.Tx, resource);

        change.Tx.Put(resource);
        ResourceOperationPlanner.Enqueue(
            change,
            resource,
            includesJoined: isReconfigured
                || (existing is not null && state.ToItem(existing).State != ResourceItem.Ready)
        );
        change.RecordEvent(
            ResourceEventType.Changed,
            $"{change.Actor} {(existing is null ? "created" : "changed")} {resource}, on {string.Join(", ", spec.Nodes)}."
        );
        return resource;
    }

    /// <summary>Cancels what is in progress, and lets every member leave. Safe to repeat.</summary>
    public static ProvisionedResource Remove(ChangeContext change, ProvisionedResource resource, bool deletesData)
    {
        var active = change.Tx.State.GetLatestBatch(resource.Subject).FindAll(operation => operation.IsActive);
        if (resource.IsRemoved && resource.DeletesData == deletesData && active.Count > 0)
            return resource;
        if (deletesData && resource.Kind == ResourceKind.Swarm)
            throw ApiProblemFactory.CreateRefused(
                "Gantry does not delete the volumes of a Swarm. Use 'docker volume rm' on its nodes."
            );

        active.ForEach(operation => NodeOperationTransitions.Cancel(change, operation));
        resource = resource with
        {
            IsRemoved = true,
            DeletesData = deletesData,
            Version = resource.Version + 1,
            Members = [.. resource.Members.Select(member => member with { IsLeaving = true })],
        };
        change.Tx.Put(resource);
        ResourceOperationPlanner.Enqueue(change, resource, includesJoined: false);
        change.RecordEvent(
            ResourceEventType.Removing,
            $"{change.Actor} removed {resource}{(deletesData ? " with its data" : "")}."
        );
        return resource;
    }

    // A member whose node was removed from the cluster keeps its name until a user removes it too.
    private static ResourceSpec Complete(Snapshot state, ProvisionedResource? existing, ResourceSpec spec)
    {
        var known = existing?.Spec.Nodes ?? [];
        var nodes = spec.Nodes.Select(node => known.Contains(node) ? node : state.ResolveNode(node).Name);
        return spec with { Nodes = [.. nodes.Distinct()], Manifest = spec.Manifest ?? existing?.Spec.Manifest };
    }

    private static ResourceSpec WithS3Type(
        Snapshot state,
        ProvisionedResource? existing,
        string name,
        ResourceSpec spec
    )
    {
        if (spec.S3 is not { Type: null } options)
            return spec;
        var type = existing?.Spec.S3!.Type ?? SelectS3Type(state, name, options);
        return spec with { S3 = options with { Type = type } };
    }

    // The volume of a store is named after its type, so a store of the other type would start without the kept objects.
    private static string SelectS3Type(Snapshot state, string name, S3StoreOptions options)
    {
        string[] types = [S3StoreOptions.SeaweedFS, S3StoreOptions.MinIO];
        var kept = Array.FindAll(types, type => state.FindCopies($"{name}_{type}").Count > 0);
        if (kept.Length > 1)
            throw ApiProblemFactory.CreateRefused(
                $"The volumes {name}_{kept[0]} and {name}_{kept[1]} both have data of an earlier S3 store {name}. Set the type to choose one."
            );
        var hasMinIOImage = options.Image?.Contains(S3StoreOptions.MinIO, StringComparison.Ordinal) is true;
        return kept.FirstOrDefault(hasMinIOImage ? S3StoreOptions.MinIO : S3StoreOptions.SeaweedFS);
    }

    private static string ToJson(ResourceSpec spec) =>
        JsonSerializer.Serialize(spec, ApiJsonContext.Default.ResourceSpec);

    private static bool NeedsChange(Snapshot state, ProvisionedResource existing, ResourceSpec spec)
    {
        var item = state.ToItem(existing);
        var isSame = ToJson(existing.Spec) == ToJson(spec);
        if (existing.IsRemoved)
            throw ApiProblemFactory.CreateConflict(
                $"The {existing} is being removed. Finish that first. {item.Problem}".Trim()
            );
        if (spec.Manifest != (existing.Spec.Manifest ?? spec.Manifest))
            throw ApiProblemFactory.CreateConflict(
                $"The {existing} belongs to manifest {existing.Spec.Manifest}. Choose another name."
            );
        if (ResourceSpecValidator.FindFixedSetting(existing, spec) is { } setting)
            throw ApiProblemFactory.CreateRefused(
                $"The {setting} of {existing} cannot be changed. Create another one, and copy the data."
            );
        if (!isSame && item.Batch is { } batch)
            throw ApiProblemFactory.CreateConflict(
                $"The {existing} is still being changed, see operation {batch}. Wait for that, or cancel its operations."
            );
        return !isSame || item.State is ResourceItem.Failed or ResourceItem.Drifted;
    }

    private static ProvisionedResource Create(ChangeContext change, ResourceKind kind, string name, ResourceSpec spec)
    {
        var state = change.Tx.State;
        if (kind == ResourceKind.S3 && state.FindStack(name) is not null)
            throw ApiProblemFactory.CreateConflict(
                $"An S3 store runs as a stack of its name, and stack '{name}' exists. Choose another name."
            );
        if (kind == ResourceKind.Volume)
            SharedVolumeChanges.RequireUnusedName(state, name);
        return new ProvisionedResource(kind, name, $"{change.Ids.CreateTaskId()}", spec, [], change.Now);
    }

    private static ProvisionedResource WithMembers(Snapshot state, ProvisionedResource resource)
    {
        List<ResourceMember> members =
        [
            .. resource.Members.Select(member =>
                member with
                {
                    IsLeaving = !resource.Spec.Nodes.Contains(member.Name),
                }
            ),
        ];
        if (members.Count > 0 && !members.Exists(member => member is { IsServer: true, IsLeaving: false }))
            throw ApiProblemFactory.CreateRefused(
                $"Node {members.Find(member => member.IsServer)?.Name} holds the state of {resource}, so it cannot leave. Remove the whole cluster instead."
            );

        var servers = resource.Spec.IsHighlyAvailable ? ResourceSpecValidator.HighAvailabilityServers : 1;
        foreach (
            var node in resource
                .Spec.Nodes.Except(members.Select(member => member.Name))
                .ToList()
                .Select(state.ResolveNode)
        )
        {
            RequireAvailable(state, resource, node);
            var address = NodeSubnetCalculator.GetNodeAddress(
                NodeSubnetCalculator.GetNodeRange(state.Settings.AddressPool, node.Index)
            );
            members.Add(
                new ResourceMember(
                    node.Id,
                    node.Name,
                    $"{address}",
                    members.Count(member => member is { IsServer: true, IsLeaving: false }) < servers
                )
            );
        }

        return resource with
        {
            Members = members,
        };
    }

    private static void RequireAvailable(Snapshot state, ProvisionedResource resource, Node node)
    {
        if (node.HasNoWorker)
            throw ApiProblemFactory.CreateRefused(
                $"Node {node.Name} has no worker, so it cannot run operations. Choose another node."
            );
        if (
            resource.Kind is ResourceKind.Swarm or ResourceKind.K3s
            && state
                .GetAll<ProvisionedResource>()
                .FirstOrDefault(other =>
                    other.Kind == resource.Kind && other.Members.Any(member => member.NodeId == node.Id)
                )
                is { } owner
        )
            throw ApiProblemFactory.CreateConflict($"Node {node.Name} is already in {owner}. Remove it there first.");
    }
}
