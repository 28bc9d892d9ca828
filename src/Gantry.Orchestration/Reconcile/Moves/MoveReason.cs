namespace Gantry.Orchestration.Reconcile.Moves;

/// <summary>Why a task leaves its node, and what happens if it cannot be replaced.</summary>
internal enum MoveReason
{
    /// <summary>Its node is drained. It stops anyway, unless too many tasks of its service are down.</summary>
    Drain,

    /// <summary>The placement rules no longer allow its node. It runs on, and the move is tried again.</summary>
    Relocation,

    /// <summary>A rebalance has found a better node. The move is cancelled.</summary>
    Rebalance,
}
