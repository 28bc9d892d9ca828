using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Model.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Volumes;

/// <summary>Finds the copies of volumes, and the slots that use them. Pure.</summary>
internal static class VolumeQueries
{
    extension(Node node)
    {
        /// <summary>
        /// Returns the names of all volumes that the node has reported, including those that Gantry did not create.
        /// </summary>
        public IEnumerable<string> GetVolumeNames() =>
            node.ForeignVolumes.Union((node.MadeVolumes ?? []).Select(v => v.Name));

        public VolumeCopy? FindMarker(string volume) => node.VolumeCopies.FirstOrDefault(copy => copy.Name == volume);

        /// <summary>Returns the node as it will report itself after these volumes were removed.</summary>
        public Node RemoveVolumes(IReadOnlyCollection<string> volumes)
        {
            if (!node.GetVolumeNames().Any(volumes.Contains))
                return node;
            return node with
            {
                ForeignVolumes = [.. node.ForeignVolumes.Except(volumes)],
                MadeVolumes = node.MadeVolumes?.ExceptBy(volumes, v => v.Name).ToList(),
                VolumeCopies = [.. node.VolumeCopies.ExceptBy(volumes, v => v.Name)],
            };
        }

        private bool HasVolume(string volume) =>
            node.ForeignVolumes.Contains(volume) || node.MadeVolumes?.Any(v => v.Name == volume) is true;
    }

    extension(Snapshot state)
    {
        /// <summary>Returns the local copies of a volume, by node name.</summary>
        public List<NodeVolumeCopy> FindCopies(string volume)
        {
            var copies = new List<NodeVolumeCopy>();
            foreach (var node in state.Nodes.Where(node => node.HasVolume(volume)).OrderBy(node => node.Name))
            {
                var marker = node.FindMarker(volume);
                if (marker?.State != VolumeCopyState.Shared)
                    copies.Add(new NodeVolumeCopy(node, marker));
            }

            return copies;
        }

        /// <summary>
        /// Whether the volume's data is tied to a node. For an external volume, the nodes report this because the file
        /// cannot specify it.
        /// </summary>
        public bool IsLocal(Volume volume) =>
            volume.Spec.IsLocal
            && (
                volume.Homes.Count > 0
                || !state.Nodes.Any(n => n.FindMarker(volume.Name)?.State == VolumeCopyState.Shared)
            );

        /// <summary>Returns the local volumes of one slot.</summary>
        /// <param name="node">Only needed for a global service.</param>
        public IEnumerable<VolumeUse> GetUses(Service service, ContainerSpec container, int slot, NodeId? node)
        {
            foreach (var name in service.GetVolumes(container))
            {
                var volume = state.FindVolume(VolumeNameTemplate.Expand(name, slot, node));
                if (volume is { IsRemoved: false } && state.IsLocal(volume))
                    yield return new VolumeUse(service, slot, volume, VolumeNameTemplate.IsTemplate(name));
            }
        }

        /// <summary>Returns the first local volume of a slot whose data is on a node that takes tasks; null if there is none.</summary>
        public VolumeUse? FindAvailableUse(Service service, int slot) =>
            state
                .GetUses(service, service.Spec.Container, slot, node: null)
                .FirstOrDefault(use =>
                    use.FindHome(node: null) is { } home && state.Find(home.Node) is { TakesTasks: true }
                );

        /// <summary>Returns the local volumes of a task, which may be those of an earlier revision.</summary>
        public IEnumerable<VolumeUse> GetUses(ServiceTask task)
        {
            var service = state.Find(task.ServiceId);
            if (service is null)
                return [];
            var revision = state.FindRevision(service.Id, task.Revision);
            return revision is null ? [] : state.GetUses(service, revision.Container, task.Slot, task.NodeId);
        }

        /// <summary>Returns a volume as an engine has it, preferably that of its home. Later files change none of its options.</summary>
        public VolumeSpec? FindMadeVolume(string name) =>
            state
                .Nodes.OrderByDescending(node => state.FindVolume(name)?.FindHome(node.Id) is not null)
                .SelectMany(node => node.MadeVolumes ?? [])
                .FirstOrDefault(made => made.Name == name);

        /// <summary>Returns the local volumes of all slots of a service, also while it is stopped.</summary>
        public IEnumerable<VolumeUse> GetUses(Service service)
        {
            var container = service.Spec.Container;
            return service.IsRemoved || !service.GetVolumes(container).Any()
                ? []
                : state.GetSlots(service).SelectMany(slot => state.GetUses(service, container, slot.Number, slot.Node));
        }

        /// <summary>Returns the slots of all services that mount a local volume.</summary>
        public List<VolumeUse> FindUses(string volume) =>
            [
                .. state
                    .Services.Where(s =>
                        s.GetVolumes(s.Spec.Container).Any(name => VolumeNameTemplate.Matches(name, volume))
                    )
                    .SelectMany(s => state.GetUses(s))
                    .Where(use => use.Volume.Name == volume),
            ];

        /// <summary>
        /// Returns the slots of a service. The first one counts also with 0 replicas, since its data is still needed.
        /// </summary>
        public IEnumerable<(int Number, NodeId? Node)> GetSlots(Service service) =>
            service.FileSpec.Mode.IsGlobal
                ? state.GetTasks(service.Id).Where(t => t.IsLive).Select(t => (0, t.NodeId)).Distinct().DefaultIfEmpty()
                : Enumerable.Range(1, Math.Max(1, service.Spec.Replicas)).Select(slot => (slot, (NodeId?)null));

        /// <summary>Whether the node has reported that a restore of its copy has begun and not finished.</summary>
        public bool IsBeingRestored(string volume, NodeId node) =>
            state.Find(node)?.FindMarker(volume)?.State == VolumeCopyState.Incomplete;

        /// <summary>Returns the standby and set-aside copies of a stack's volume on ready nodes, as records that are not stored.</summary>
        public IEnumerable<Volume> FindRenamedCopies(Volume volume) =>
            DataInventory
                .Read(state)
                .ListOnNodes(volume.Name)
                .Where(copy => copy is { IsRenamed: true, Node.State: NodeState.Ready })
                .Where(copy => state.FindVolume(copy.Name) is null)
                .Where(copy =>
                    copy.Node!.MadeVolumes?.Any(made => (made.Name, made.Stack) == (copy.Name, volume.Stack)) is true
                )
                .GroupBy(copy => copy.Name, copy => copy.Node!.Id)
                .Select(holders => new Volume(volume.Stack, new VolumeSpec(holders.Key), [.. holders]));

        /// <summary>Returns the volumes that move together.</summary>
        public List<Volume> FindMoving(string moveId) => [.. state.Volumes.Where(v => v.Move?.Id == moveId)];

        /// <summary>Returns the tasks on a node that mount one of these volumes, and may be running.</summary>
        public IEnumerable<ServiceTask> FindHolders(NodeId node, IReadOnlyCollection<Volume> volumes) =>
            state
                .GetTasksOnNode(node)
                .Where(t =>
                    t.HoldsResources && state.GetUses(t).Any(use => volumes.Any(v => v.Name == use.Volume.Name))
                );

        /// <summary>Returns the nodes whose copy became a home later than the store knows.</summary>
        public List<NodeId> FindNewerCopies(Volume volume)
        {
            if (volume.Homes.Count == 0)
                return [];
            var newer = state.FindCopies(volume.Name).Where(copy => copy.IsNewerThan(volume));
            return [.. newer.Select(copy => copy.Node.Id)];
        }
    }
}
