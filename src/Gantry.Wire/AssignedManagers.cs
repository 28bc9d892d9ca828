namespace Gantry.Wire;

/// <summary>What a worker must know about the managers.</summary>
/// <param name="Addresses">As in <see cref="WorkerHelloResponse.Managers"/>.</param>
/// <param name="IsPromoted">As in <see cref="WorkerHelloResponse.IsPromoted"/>.</param>
public sealed record AssignedManagers(IReadOnlyList<string> Addresses, bool IsPromoted)
{
    public bool IsSameAs(AssignedManagers other) =>
        IsPromoted == other.IsPromoted && Addresses.SequenceEqual(other.Addresses);
}
