using Gantry.Model.Api;
using Gantry.Model.Conditions;
using Gantry.Model.Nodes;
using Gantry.Model.Provisioning;
using Gantry.Store;

namespace Gantry.Orchestration.Planning.Conditions;

/// <summary>Derives the conditions of shared volumes, S3 stores, Swarms and K3s clusters. Pure.</summary>
internal static class ResourceConditions
{
    public static IEnumerable<Condition> Derive(Snapshot state)
    {
        foreach (var resource in state.GetAll<ProvisionedResource>().Where(resource => !resource.IsRemoved))
        {
            var drifted = resource.Members.Where(member => member is { Drift: not null, IsLeaving: false }).ToList();
            if (drifted.Count > 0)
                yield return DescribeDrift(state, resource, drifted);
        }
    }

    private static Condition DescribeDrift(Snapshot state, ProvisionedResource resource, List<ResourceMember> drifted)
    {
        var areDown = drifted.TrueForAll(member => state.Find(member.NodeId) is { State: NodeState.Down });
        var repair = $"gantry {ResourceKindNames.Get(resource.Kind).Command} repair {resource.Name}";
        return new Condition(
            Condition.OfResource,
            resource.Subject,
            ConditionType.ResourceDrifted,
            areDown ? ConditionReason.NodeUnreachable : ConditionReason.Failed,
            string.Join(' ', drifted.Select(member => $"Node {member.Name}: {member.Drift}")),
            areDown ? "Start the node." : $"Undo the change on the node, or set it up again: {repair}"
        )
        {
            Stack = resource.Kind == ResourceKind.Volume ? state.FindVolume(resource.Name)?.Stack : null,
        };
    }
}
