using Gantry.Nodes.Platform;
using Gantry.Nodes.Settings;
using Gantry.Wire;
using Gantry.Worker.Networking.Mesh;
using Gantry.Worker.Tasks;
using Gantry.Worker.Volumes.Backups;

namespace Gantry.Nodes.Workers;

/// <summary>What a node gives its worker. The node owns all of it.</summary>
internal sealed record WorkerOptions
{
    public required WorkerSettings Settings { get; init; }

    public required WorkerIdentity Identity { get; init; }

    public required string ClusterId { get; init; }

    public required IManagerClient Manager { get; init; }

    public required RepositoryConnector Repositories { get; init; }

    /// <summary>Null if WireGuard is not installed.</summary>
    public required WireGuardKey? MeshKey { get; init; }

    public required NodePlatform Platform { get; init; }
}
