using Gantry.Model.Ids;
using Gantry.Model.Managers;
using Gantry.Store;

namespace Gantry.Orchestration.Queries;

/// <summary>Reads and resets the records of a cluster with several managers.</summary>
internal static class ManagerMemberExtensions
{
    extension(Snapshot state)
    {
        /// <summary>Returns the members whose promotion has not failed, oldest first.</summary>
        public List<ManagerMember> GetMembers() =>
            [.. state.GetAll<ManagerMember>().Where(m => m.Phase != ManagerPhase.Failed).OrderBy(m => m.RequestedAt)];

        /// <returns>Null if the node is a worker, or the only manager.</returns>
        public ManagerMember? FindMember(NodeId node) =>
            state.FindByName<ManagerMember>($"{node}") is { Phase: not ManagerPhase.Failed } member ? member : null;

        public SharedKeyFiles? FindSharedKeys() => state.FindByName<SharedKeyFiles>(SharedKeyFiles.Name);

        /// <summary>Returns the addresses of the managers that can lead, and then those of the joining ones.</summary>
        /// <param name="own">The address of this manager. A single manager has no record.</param>
        public List<string> GetManagerAddresses(string own)
        {
            var byJoining = state.GetMembers().ToLookup(m => m.Phase == ManagerPhase.Joining, m => m.Address);
            return [.. byJoining[false].DefaultIfEmpty(own).Concat(byJoining[true]).OfType<string>()];
        }
    }

    extension(Transaction tx)
    {
        /// <summary>Makes a node the only manager. Its worker then runs in its process, and needs no certificate.</summary>
        public void ResetToSingleManager(NodeId manager)
        {
            var state = tx.State;
            foreach (var member in state.GetMembers())
                tx.Remove(member);
            if (state.FindSharedKeys() is { } keys)
                tx.Remove(keys);
            if (state.Find(manager) is { } node)
                tx.Put(node with { KeyHash = null, Authority = null });
        }
    }
}
