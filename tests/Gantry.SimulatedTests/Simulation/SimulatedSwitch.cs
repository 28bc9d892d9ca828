using System.Collections.Concurrent;
using System.Collections.Immutable;
using Gantry.Worker.Networking.Mesh;

namespace Gantry.SimulatedTests.Simulation;

/// <summary>The network between the machines of a <see cref="TestCluster"/>, which it knows by their IP addresses.</summary>
internal sealed class SimulatedSwitch
{
    private ImmutableHashSet<string> _unplugged = [];
    private ImmutableHashSet<(string, string)> _cuts = [];

    /// <summary>Raised when a link has gone down or come up.</summary>
    public event Action? Changed;

    /// <summary>The network stack of the process that runs on each machine, or that ran there last.</summary>
    public ConcurrentDictionary<string, SimulatedTransport> Transports { get; } = [];

    /// <summary>The mesh by which each machine answers questions for stale volumes.</summary>
    public ConcurrentDictionary<string, MeshConfig?> ServedMeshes { get; } = [];

    public bool CanReach(string from, string to) =>
        from == to || !(_unplugged.Contains(from) || _unplugged.Contains(to) || _cuts.Contains((from, to)));

    public void SetPlugged(string machine, bool isPlugged)
    {
        _unplugged = isPlugged ? _unplugged.Remove(machine) : _unplugged.Add(machine);
        Changed?.Invoke();
    }

    public void SetLink(string one, string other, bool isUp)
    {
        (string, string)[] directions = [(one, other), (other, one)];
        _cuts = isUp ? _cuts.Except(directions) : _cuts.Union(directions);
        Changed?.Invoke();
    }
}
