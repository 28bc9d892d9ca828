using Gantry.Model.Ids;
using Gantry.Model.Networks;
using Gantry.Model.Nodes;
using Gantry.Model.Stacks;
using Gantry.Model.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Planning;

/// <summary>
/// Finds differences between an existing network or volume and what the file asks for. Engines cannot change either, so
/// the existing one is used as it is. Pure.
/// </summary>
internal static class NetworkAndVolumeDriftDetector
{
    /// <returns>The differences by node, for example <c>internal: false → true</c>.</returns>
    public static IReadOnlyDictionary<NodeId, string> Detect(Snapshot state, NetworkSpec desired)
    {
        var found = new SortedDictionary<NodeId, string>();
        if (desired.External || state.FindNetwork(desired.Name) is not { Spec.External: false } existing)
            return found;
        foreach (var (id, range) in existing.Subnets)
        {
            // Objects that a worker has not reported yet are assumed to match the store.
            var actual = state.Find(id) is { MadeNetworks: { } seen }
                ? seen.FirstOrDefault(n => n.Name == desired.Name)
                : existing.Spec with
                {
                    Subnet = range,
                };
            if (actual is null || AreSame(actual, desired))
                continue;
            found[id] = string.Join(
                "; ",
                SpecDiffBuilder.Diff(actual with { Subnet = desired.Subnet is null ? null : actual.Subnet }, desired)
            );
        }

        return found;
    }

    /// <inheritdoc cref="Detect(Snapshot, NetworkSpec)"/>
    public static IReadOnlyDictionary<NodeId, string> Detect(Snapshot state, VolumeSpec desired)
    {
        var found = new SortedDictionary<NodeId, string>();
        if (desired.External)
            return found;
        var existing = state.FindVolume(desired.Name) is { Spec.External: false } ours ? ours : null;
        foreach (var node in state.Nodes)
        {
            // Volumes of a removed stack keep their data, and are found again by name. No file says for which stack
            // they were created.
            var actual =
                node.MadeVolumes is { } seen
                    ? seen.Where(v => v.Name == desired.Name).Select(v => v with { Stack = null }).FirstOrDefault()
                : existing?.Nodes.Contains(node.Id) is true ? existing.Spec
                : null;

            // Gantry never sets labels on foreign volumes.
            if (actual is not null && node.ForeignVolumes.Contains(desired.Name))
                actual = actual with { Labels = desired.Labels };
            if (actual is not null && !AreSame(actual, desired))
                found[node.Id] = string.Join("; ", SpecDiffBuilder.Diff(actual, desired));
        }

        return found;
    }

    /// <summary>Lists every network and volume of the stack that differs from its file, with a suggested fix.</summary>
    public static IReadOnlyList<string> GetWarnings(Snapshot state, StackSpec stack) =>
        [
            .. from network in stack.Networks
            let drift = Detect(state, network)
            where drift.Count > 0
            select $"Network {network.Name} {DescribeDrift(state, drift)}. To recreate it, remove the stack with 'gantry stack rm {stack.Name}' and deploy it again.",
            .. from volume in stack.Volumes
            let drift = Detect(state, volume)
            where drift.Count > 0
            select $"Volume {volume.Name} {DescribeDrift(state, drift)}, with its data. {SuggestRemedy(state, stack.Name, volume.Name, drift.Keys)}",
        ];

    /// <summary>Describes the differences, as a suffix to the object's name.</summary>
    /// <param name="drift">The difference on each node; must not be empty.</param>
    public static string DescribeDrift(Snapshot state, IReadOnlyDictionary<NodeId, string> drift)
    {
        var places = drift
            .GroupBy(d => d.Value, d => state.Find(d.Key)?.Name ?? d.Key.ToString())
            .Select(g => $"on {string.Join(", ", g.Order(StringComparer.Ordinal))} ({g.Key})");
        return $"exists with options that differ from the compose file {string.Join(" and ", places)} and is used unchanged";
    }

    // Our volumes can be removed with the stack; foreign ones must be removed by their owner.
    private static string SuggestRemedy(Snapshot state, string stack, string volume, IEnumerable<NodeId> nodes)
    {
        var finders = nodes
            .Select(state.Find)
            .OfType<Node>()
            .Where(n => n.ForeignVolumes.Contains(volume))
            .Select(n => n.Name)
            .ToList();
        return finders.Count == 0
            ? $"To recreate it, save its data, remove the stack and its volumes with 'gantry stack rm --volumes {stack}', and deploy again."
            : $"Gantry only removes volumes that it created: save its data, remove the stack with 'gantry stack rm {stack}', "
                + $"then the volume with 'docker volume rm {volume}' on {string.Join(", ", finders)}, and deploy again.";
    }

    // Most are equal, and checking that is cheap, unlike listing the differences.
    private static bool AreSame(NetworkSpec actual, NetworkSpec desired) =>
        actual with
        {
            Subnet = desired.Subnet is null ? null : actual.Subnet,
            Addresses = desired.Addresses,
            Ipv6Addresses = desired.Ipv6Addresses,
            Options = desired.Options,
            Labels = desired.Labels,
        } == desired
        && IpamSpec.AreSame(actual.Addresses, desired.Addresses)
        && IpamSpec.AreSame(actual.Ipv6Addresses, desired.Ipv6Addresses)
        && AreSame(actual.Options, desired.Options)
        && AreSame(actual.Labels, desired.Labels);

    private static bool AreSame(VolumeSpec actual, VolumeSpec desired) =>
        actual with { Options = desired.Options, Labels = desired.Labels } == desired
        && AreSame(actual.Options, desired.Options)
        && AreSame(actual.Labels, desired.Labels);

    private static bool AreSame(IReadOnlyDictionary<string, string> one, IReadOnlyDictionary<string, string> other) =>
        one.Count == other.Count && one.All(p => other.TryGetValue(p.Key, out var value) && value == p.Value);
}
