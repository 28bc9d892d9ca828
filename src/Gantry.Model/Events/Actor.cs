namespace Gantry.Model.Events;

/// <summary>The originator of a change.</summary>
/// <param name="Address">As in <see cref="ClusterEvent"/>; null when it is not known.</param>
public sealed record Actor(string Name, string? Address = null)
{
    /// <summary>The originator of changes that no user has asked for.</summary>
    public static Actor Manager { get; } = new("gantry");

    /// <inheritdoc cref="ClusterEvent.Token"/>
    public string? Token { get; init; }

    /// <summary>Creates the event of a change that this actor has requested.</summary>
    public ClusterEvent CreateEvent(DateTimeOffset at, string type, string message) =>
        new(at, type, message)
        {
            Actor = Name,
            Address = Address,
            Token = Token,
        };

    public override string ToString() => Name;
}
