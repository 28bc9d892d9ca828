using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Model.Volumes;

namespace Gantry.Orchestration.Volumes;

/// <summary>One slot of a service, and one volume that it mounts. Pure.</summary>
/// <param name="Slot">The slot number; 0 for a global service.</param>
/// <param name="IsOwn">The volume is named after the slot, so no other slot has it.</param>
internal sealed record VolumeUse(Service Service, int Slot, Volume Volume, bool IsOwn)
{
    public bool IsGlobal => Service.FileSpec.Mode.IsGlobal;

    /// <summary>Whether each slot keeps to a node of its own, instead of all sharing one copy.</summary>
    public bool IsPerSlot => !IsOwn && SeparatesSlots(Service.Spec);

    /// <summary>Whether the volume has separate data on each node where the service runs.</summary>
    public bool IsPerNode => IsGlobal || (!IsOwn && NeedsVolumePerNode(Service.Spec));

    /// <summary>How many slots of the service may use one copy.</summary>
    public int Capacity =>
        IsPerSlot && Service.Spec.Placement.MaxReplicasPerNode is > 0 and var limit ? limit : int.MaxValue;

    /// <summary>
    /// The slot's entry in <see cref="VolumeHome.Slots"/>. A one-off command uses the copy of a slot of its service.
    /// </summary>
    public string Key => $"{KeyPrefix}{(IsPerSlot ? Slot : Service.OneOffSlot ?? 1)}";

    /// <summary>The home to which the slot is tied; null if there is none yet.</summary>
    public VolumeHome? BoundHome =>
        Key is var key && IsGlobal ? null : Volume.Homes.FirstOrDefault(home => home.Slots.Contains(key));

    private string KeyPrefix => $"{Service.Stack}_{Service.OneOffOf ?? Service.Name}.";

    /// <summary>Whether a plain named volume of the service is a separate one on each node, as in Swarm.</summary>
    public static bool NeedsVolumePerNode(ServiceSpec service) =>
        service.Mode.IsGlobal || (SeparatesSlots(service) && service.Replicas > 1);

    /// <summary>Returns the home whose data the slot needs; null if it may get a new one, or has a choice.</summary>
    /// <param name="node">The node of its task, if it has one.</param>
    public VolumeHome? FindHome(NodeId? node) =>
        BoundHome ?? (!IsPerNode && Volume.Homes is [var only] ? only : Volume.FindHome(node));

    /// <summary>Returns the slots of the same service that are tied to a home.</summary>
    public IEnumerable<string> GetSiblings(VolumeHome home) =>
        home.Slots.Where(key =>
            key.StartsWith(KeyPrefix, StringComparison.Ordinal) && key[KeyPrefix.Length..].All(char.IsAsciiDigit)
        );

    // A sidecar runs wherever the task of its host service does.
    private static bool SeparatesSlots(ServiceSpec service) =>
        !service.Mode.IsGlobal && (service.Placement.MaxReplicasPerNode > 0 || service.Container.SidecarOf is not null);
}
