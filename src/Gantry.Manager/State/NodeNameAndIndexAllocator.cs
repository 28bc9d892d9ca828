namespace Gantry.Manager.State;

/// <summary>Gives a new node a unique name and a unique part of the address pool.</summary>
internal static class NodeNameAndIndexAllocator
{
    extension(Snapshot state)
    {
        /// <summary>The hostname, with a number appended if the name is taken.</summary>
        public string FindFreeNodeName(string hostname)
        {
            var name = hostname;
            for (var number = 2; state.FindNode(name) is not null; number++)
                name = $"{hostname}-{number}";
            return name;
        }

        public int FindFreeNodeIndex()
        {
            var taken = state.Nodes.Select(n => n.Index).ToHashSet();
            return Enumerable.Range(0, int.MaxValue).First(i => !taken.Contains(i));
        }
    }
}
