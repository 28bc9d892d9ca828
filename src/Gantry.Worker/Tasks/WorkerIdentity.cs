using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Wire;

namespace Gantry.Worker.Tasks;

/// <summary>
/// Identity of this worker. The id is stored in its data folder: a new folder is a new node, an equal hostname is not
/// the same node.
/// </summary>
/// <param name="Address">The address at which others reach this node.</param>
internal sealed record WorkerIdentity(NodeId Id, string Name, string Address)
{
    /// <inheritdoc cref="WorkerHello.Process"/>
    public string? Process { get; init; }

    /// <summary>Null if WireGuard is not installed.</summary>
    public WireGuardIdentity? Mesh { get; init; }

    /// <summary>
    /// Detects the address again for each session, since it may have changed. Null if the address was configured.
    /// </summary>
    public Func<string>? DetectAddress { get; init; }

    /// <inheritdoc cref="Node.Version"/>
    public string? Version { get; init; }

    public string GetCurrentAddress() => DetectAddress?.Invoke() ?? Address;

    /// <summary>Whether the machine has another address than before. A clone may still advertise that of its original.</summary>
    /// <param name="advertised">The address that it advertised before.</param>
    /// <param name="before">The addresses that its interfaces had; empty if they are unknown.</param>
    /// <param name="now">Those that they have now.</param>
    public bool HasMoved(string advertised, IReadOnlyList<string> before, IReadOnlyList<string> now) =>
        advertised != GetCurrentAddress()
        || (before.Contains(advertised) ? !now.Contains(advertised) : before.Count > 0 && !before.Intersect(now).Any());
}
