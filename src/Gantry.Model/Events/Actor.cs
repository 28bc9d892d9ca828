namespace Gantry.Model.Events;

/// <summary>The originator of a change.</summary>
/// <param name="Address">As in <see cref="ClusterEvent"/>; null when it is not known.</param>
public sealed record Actor(string Name, string? Address = null)
{
    public override string ToString() => Name;
}
