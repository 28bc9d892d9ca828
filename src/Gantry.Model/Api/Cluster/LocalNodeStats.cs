using Gantry.Model.Nodes;

namespace Gantry.Model.Api;

/// <summary>Response of <c>GET /stats</c> on a worker's socket.</summary>
/// <param name="Tasks">The number of running tasks.</param>
/// <param name="Usage">The last sample.</param>
public sealed record LocalNodeStats(
    string Node,
    int Cpus,
    long MemoryBytes,
    long DiskBytes,
    int Tasks,
    NodeResourceUsage Usage
);
