using System.Net;
using Gantry.Worker.Networking.Mesh;

namespace Gantry.Worker.Networking;

/// <summary>
/// The containers on other nodes that this node's rules routed to until a moment ago. Their own node cannot see a
/// client whose first packet is still on its way, or was lost and will be sent again; this one can. Not for concurrent
/// use.
/// </summary>
internal sealed class LeavingBackends(IHostNetwork host, TimeProvider time)
{
    public static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// TCP repeats a first packet after 1, 3 and 7 s at the latest. A container that was killed never answers.
    /// </summary>
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(8);

    private readonly HashSet<IPAddress> _left = [];
    private HashSet<IPAddress> _current = [];

    // Measured from the first container that left: a service that crashes again and again must not hold up the updates
    // of all others.
    private long _since;

    /// <param name="rules">The rules currently in the kernel.</param>
    public void Follow(DesiredNftablesRuleset rules, AppliedMeshConfig? mesh)
    {
        HashSet<IPAddress> remote = mesh is null ? [] : [.. rules.Backends.Where(mesh.CanReach)];
        if (_left.Count == 0)
            _since = time.GetTimestamp();
        _left.UnionWith(_current);
        _left.ExceptWith(remote);
        _current = remote;
    }

    /// <summary>
    /// Reads all flows of the kernel, but only shortly after a container has left. Clients that it has not answered in
    /// time are routed anew.
    /// </summary>
    public bool HaveClientsConnecting()
    {
        if (_left.Count > 0 && host.IsAnyConnecting(_left))
        {
            if (time.GetElapsedTime(_since) < ConnectTimeout)
                return true;
            host.ForgetConnecting(_left);
        }

        _left.Clear();
        return false;
    }
}
