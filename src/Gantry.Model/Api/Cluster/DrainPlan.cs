namespace Gantry.Model.Api;

/// <summary>What cannot leave a node by itself when the node is drained.</summary>
/// <param name="Volumes">Volumes whose data is on the node, and that services need.</param>
/// <param name="Tasks">Other tasks that no node can take, one sentence each.</param>
public sealed record DrainPlan(IReadOnlyList<DrainPlanVolume> Volumes, IReadOnlyList<string> Tasks)
{
    /// <summary>
    /// What else would stop a service, so that the drain must be forced: a host folder, or a replacement that would wait.
    /// Sentences for display; null if there is nothing.
    /// </summary>
    public string? OtherObstacle { get; init; }

    /// <summary>Names the services that a forced drain would leave without a running task. For display; null if there are none.</summary>
    public string? Outage { get; init; }

    /// <summary>The drain is refused without <c>force</c>.</summary>
    public bool NeedsForce { get; init; }
}

/// <summary>A volume that ties services to the node being drained.</summary>
/// <param name="Services">Full names of the services that stop if it stays.</param>
/// <param name="Target">The node that it can be moved to; null if there is none.</param>
/// <param name="Problem">Why it cannot be moved; null if it can.</param>
public sealed record DrainPlanVolume(string Name, IReadOnlyList<string> Services, string? Target, string? Problem)
{
    /// <summary>The volumes that move together, including this one.</summary>
    public IReadOnlyList<string>? MovesWith { get; init; }

    /// <summary>Returns one sentence for display.</summary>
    public string Describe() =>
        $"Volume {Name} of {string.Join(", ", Services)} has its data on this node. {(Target is null ? Problem : $"It can be moved to {Target}.")}";
}
