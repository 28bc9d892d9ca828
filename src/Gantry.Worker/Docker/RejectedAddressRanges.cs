using System.Collections.Concurrent;
using Gantry.Model.Networks;
using Gantry.Model.Nodes;
using Gantry.Wire;
using Gantry.Worker.Networking;

namespace Gantry.Worker.Docker;

/// <summary>Address ranges that the manager assigned to our networks but the engine could not use.</summary>
/// <param name="interfaces">Ranges of the machine's interfaces, CIDR.</param>
internal sealed class RejectedAddressRanges(Func<IReadOnlyList<string>> interfaces)
{
    private readonly ConcurrentDictionary<string, string> _rejected = new(StringComparer.Ordinal);

    /// <summary>Returns the rejected ranges. Each is reported until the manager assigns another range.</summary>
    public IReadOnlyList<SubnetConflict> GetConflicts(IReadOnlyDictionary<string, AssignedNetwork> assigned) =>
        [
            .. _rejected
                .Where(r => assigned.GetValueOrDefault(r.Key)?.Subnet == r.Value)
                .OrderBy(r => r.Key, StringComparer.Ordinal)
                .Select(r => new SubnetConflict(r.Key, r.Value)),
        ];

    public bool IsUsable(AssignedNetwork assigned, string subnet) =>
        !IsGivenUp(assigned, subnet) && !IsOnInterface(subnet);

    /// <summary>
    /// A range that was reported as rejected is not used again, even if it has become free. The manager is already
    /// assigning a new range, which could not be applied once the network has containers. The old range is retried only
    /// if no other is available.
    /// </summary>
    public bool IsGivenUp(AssignedNetwork assigned, string subnet) =>
        assigned.Problem is null && _rejected.GetValueOrDefault(assigned.Spec.Name) == subnet;

    public SubnetUnavailableException Reject(AssignedNetwork assigned, string subnet, Exception? cause)
    {
        var network = assigned.Spec.Name;
        _rejected[network] = subnet;
        return assigned.Problem is { } problem
            ? SubnetUnavailableException.CreateNotAllocated(network, problem)
            : SubnetUnavailableException.CreateConflict(network, subnet, cause);
    }

    public void Accept(AssignedNetwork assigned) => _rejected.TryRemove(assigned.Spec.Name, out _);

    // The engine would accept the subnet, but packets would take only one of the two routes.
    private bool IsOnInterface(string subnet)
    {
        try
        {
            return interfaces().Any(range => NetworkSubnetCalculator.Overlaps(range, subnet));
        }
        catch (NetworkingException)
        {
            return false;
        }
    }
}
