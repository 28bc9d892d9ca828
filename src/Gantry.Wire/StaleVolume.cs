namespace Gantry.Wire;

/// <summary>A volume that has got a new home, or was reset, without the node that had it. See decision 0088.</summary>
/// <param name="Generation">That node's copy is stale if it is of this generation, or an earlier one.</param>
public sealed record StaleVolume(string Name, long Generation)
{
    /// <summary>The TCP port on which a node tells these to the node that they are about, at its address in the mesh.</summary>
    public const int Port = 4005;
}
