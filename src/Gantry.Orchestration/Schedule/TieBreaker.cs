using Gantry.Model.Ids;

namespace Gantry.Orchestration.Schedule;

/// <summary>
/// Decides which of several equally good nodes gets a slot. Nodes are on a ring at the hash of their name, a slot
/// starts at the hash of (service, slot), and the first node clockwise wins.
/// </summary>
internal static class TieBreaker
{
    public static ulong GetRingPosition(string nodeName) => StableHash.Compute(nodeName);

    public static ulong GetStartPosition(string service, int slot) => StableHash.Compute(service, "", slot);

    /// <summary>Returns the distance on the ring. Lower is better.</summary>
    public static ulong GetDistance(ulong start, ulong position) => unchecked(position - start);
}
