using Gantry.Model.Nodes;
using Gantry.Model.Tasks;

namespace Gantry.Orchestration.Reconcile;

/// <summary>What to do next to replace a task. See <see cref="SlotReplacement"/>.</summary>
internal abstract record ReplacementStep
{
    private ReplacementStep() { }

    public sealed record Create : ReplacementStep;

    /// <param name="Until">When to decide again if nothing else changes; null if only a change helps.</param>
    public sealed record Wait(ReplacementObstacle Why, DateTimeOffset? Until = null) : ReplacementStep;

    public sealed record StopOld : ReplacementStep;

    /// <summary>The new task will not serve unless something else changes.</summary>
    /// <param name="Task">The new task.</param>
    public sealed record GiveUp(ReplacementObstacle Why, ServiceTask Task) : ReplacementStep
    {
        /// <summary>A dependency may only be moving itself, so a drain waits for it unless the user has accepted an outage.</summary>
        public bool StopsOldTaskInDrain(Node drained) =>
            drained.IsDrainForced || Why != ReplacementObstacle.Prerequisite;
    }
}

/// <summary>Why the new task of a slot cannot take over yet.</summary>
internal enum ReplacementObstacle
{
    /// <summary>It has no node, or cannot run on the one that it needs.</summary>
    Placement,

    Failure,

    /// <summary>It is being prepared or started, or is not healthy yet.</summary>
    Startup,

    /// <summary>See <see cref="ServiceStartPrerequisiteCheck"/>.</summary>
    Prerequisite,

    /// <summary>It does not listen on its main port.</summary>
    Port,

    /// <summary>It is watched for an early crash.</summary>
    Stability,

    /// <summary>The published ports do not lead to it yet.</summary>
    Publication,
}
