using System.Text.RegularExpressions;
using Gantry.Compose;
using Gantry.Manager.Changes;
using Gantry.Manager.Features.Apps.Ingress;
using Gantry.Model.Networks;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Allocate;
using Gantry.Orchestration.Queries;
using Gantry.Orchestration.Schedule;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>Finds reasons why this cluster cannot run a stack, beyond errors in the files themselves. Pure.</summary>
/// <param name="reserved">Ports that Gantry listens on.</param>
internal sealed partial class StackAdmissionChecks(IReadOnlyList<ServerListeningPort> reserved)
{
    private const int MaxServices = 1_000;

    /// <param name="hidesOwners">Leaves out the names of other stacks, for a caller who may not see them.</param>
    /// <returns>One sentence per problem; empty when the stack can be deployed.</returns>
    public IReadOnlyList<string> Validate(Snapshot state, StackSpec stack, bool hidesOwners) =>
        CollectProblems(state, stack, hidesOwners).ToList() is { Count: > 0 } found
            ? found
            : [.. ValidateClaims(state, stack, hidesOwners)];

    private IEnumerable<string> CollectProblems(Snapshot state, StackSpec stack, bool hidesOwners) =>
        [
            .. ValidateNames(stack),
            .. ValidateFullNames(state, stack, hidesOwners),
            .. ValidateSizes(stack),
            .. UnsupportedFeatureDetector.FindProblems(stack),
            .. ValidateSources(stack),
            .. SingleHostChecks.ValidateNode(state, stack),
            .. stack.Services.SelectMany(s =>
                PlacementConstraintValidator.Validate(s.Placement).Select(p => $"Service '{s.Name}': {p}")
            ),
            .. GroupPlacementRules.FindConflicts(state, stack),
            .. StackEngineCompatibilityCheck.FindUnmetRequirements(state, stack),
            .. ValidatePorts(state, stack, hidesOwners),
            .. ValidateNetworks(state, stack, hidesOwners),
            .. ValidateVolumes(state, stack, hidesOwners),
            .. MountCoverage.ValidateStandbys(state, stack),
            .. IngressRouteValidator.Validate(state, stack),
        ];

    /// <returns>Null when the name is valid for a stack.</returns>
    public static string? ValidateName(string name) =>
        NameRegex().IsMatch(name)
            ? null
            : $"Invalid stack name '{name}': use at most 63 characters of a-z, 0-9, '_' and '-', starting with a letter or digit.";

    /// <summary>Like <see cref="Validate"/>, for a network that belongs to no stack.</summary>
    public static IEnumerable<string> ValidateNetwork(Snapshot state, NetworkSpec network)
    {
        var alone = new StackSpec("", [], [network], []);
        return ValidateNetworks(state, alone, hidesOwners: false)
            .Concat(ValidateClaims(state, alone, hidesOwners: false));
    }

    private static IEnumerable<string> ValidateNames(StackSpec stack)
    {
        if (ValidateName(stack.Name) is { } problem)
            yield return problem;
        foreach (var service in stack.Services.Where(s => !ServiceRegex().IsMatch(s.Name)))
            yield return $"Invalid service name '{service.Name}': use at most 63 letters, digits, '_', '-' and '.', starting with a letter, digit or '_'. A '.' cannot be at the end or next to another '.'.";

        // DNS is case-insensitive.
        foreach (
            var group in stack.Services.GroupBy(s => s.Name, StringComparer.OrdinalIgnoreCase).Where(g => g.Count() > 1)
        )
            yield return $"Services {string.Join(" and ", group.Select(s => $"'{s.Name}'"))} have names that only differ in upper and lower case, which DNS ignores. Rename one of them.";
        var names = stack.Services.Select(service => service.Name).ToHashSet();
        foreach (var service in stack.Services)
        {
            if (TaskNameRegex().Match(service.Name) is { Success: true } name && names.Contains(name.Groups[1].Value))
                yield return $"The name of service '{service.Name}' is also the name of task {name.Groups[2].Value} of service '{name.Groups[1].Value}'. Rename one of them.";
        }
    }

    private static IEnumerable<string> ValidateFullNames(Snapshot state, StackSpec stack, bool hidesOwners)
    {
        foreach (var service in stack.Services.Where(s => state.FindService(stack.Name, s.Name) is null))
        {
            if (state.FindServiceNameOwner(stack.Name, service.Name) is { } owner)
                yield return $"Service '{service.Name}' would have the full name {stack.Name}_{service.Name}, which {DescribeStack(owner, hidesOwners)} already uses. Rename the service.";
        }
    }

    private static IEnumerable<string> ValidateSizes(StackSpec stack)
    {
        if (stack.Services.Count > MaxServices)
            yield return $"Stack '{stack.Name}' has {stack.Services.Count} services; the limit is {MaxServices}. Split it into several stacks.";
        foreach (var service in stack.Services.Where(s => s.Replicas is < 0 or > ServiceSpec.MaxReplicas))
            yield return $"Service '{service.Name}' cannot have {service.Replicas} replicas: use 0 to {ServiceSpec.MaxReplicas}.";
    }

    // The client or a git source must have built the images before.
    private static IEnumerable<string> ValidateSources(StackSpec stack)
    {
        foreach (var service in stack.Services.Where(s => s.Container.BuiltImage is null))
        {
            if (service.Build is { IsOnlySource: true })
                yield return $"Service '{service.Name}' has 'build' but no 'image', and was not built: deploy from its folder with a machine that has Docker, or set the image to run.";
            else if (service.Build is not null && service.Container.PullPolicy is PullPolicy.Build)
                yield return $"Service '{service.Name}' has 'pull_policy: build', but was not built: deploy with --build, or remove the policy to pull its image from a registry.";
        }
    }

    private IEnumerable<string> ValidatePorts(Snapshot state, StackSpec stack, bool hidesOwners)
    {
        foreach (var (service, port) in stack.Services.SelectMany(s => s.Ports.Select(p => (s, p))))
        {
            if (port.HostIp is { } hostIp && NetworkSubnetCalculator.IsIpv6(hostIp))
                yield return $"Service '{service.Name}' cannot publish {port}: ports in ingress mode are only published on IPv4. Use an IPv4 address, or publish the port with 'mode: host'.";
        }

        var own = stack
            .Services.SelectMany(s => s.GetAllPorts().Select(p => new PortClaim($"{stack.Name}_{s.Name}", p)))
            .ToList();
        if (own.Count == 0)
            yield break;
        var others = GetOtherClaims(state, stack.Name, hidesOwners).Concat(own).ToList();
        var byNumber = others.ToLookup(claim => claim.Port.Published);
        foreach (var claim in own.Where(c => c.Port.Published != 0))
        {
            if (reserved.FirstOrDefault(r => IsTaken(claim.Port, r)) is { } mine)
                yield return $"Service '{claim.Owner}' cannot publish port {claim.Port.Published}/{claim.Port.Protocol}: it is used by Gantry itself ({mine.Use}). Choose another one.";
            else if (PublishedPortAllocator.FindConflict(claim, byNumber[claim.Port.Published]) is { } conflict)
                yield return conflict;
        }

        foreach (var claim in own)
        {
            if (
                claim.Port.ChosenFrom is { } range
                && reserved.FirstOrDefault(r => IsTaken(claim.Port, range, r)) is { } mine
            )
                yield return $"Service '{claim.Owner}' cannot publish a port from {range}/{claim.Port.Protocol}: port {mine.Port} is used by Gantry itself ({mine.Use}). Choose a range without this port.";
        }

        if (ValidateDynamicPorts(state, stack, others) is { } exhausted)
            yield return exhausted;
    }

    // The numbers themselves are chosen when the services are created.
    private static string? ValidateDynamicPorts(Snapshot state, StackSpec stack, List<PortClaim> others)
    {
        var taken = others.ToList();
        foreach (var service in stack.Services)
        {
            var existing = state.FindService(stack.Name, service.Name);
            foreach (var port in service.Ports.Where(p => p.Published == 0))
            {
                if (existing?.WithAllocatedPort(port) is not { Published: > 0 } numbered)
                {
                    switch (PublishedPortAllocator.Choose($"{stack.Name}_{service.Name}", port, taken))
                    {
                        case PortAllocation.Exhausted(var reason):
                            return reason;
                        case PortAllocation.AllocatedPort(var number):
                            numbered = port with { Published = number };
                            break;
                        default:
                            throw new InvalidOperationException("Unexpected result of allocating a port.");
                    }
                }

                taken.Add(new PortClaim($"{stack.Name}_{service.Name}", numbered));
            }
        }

        return null;
    }

    private static IEnumerable<PortClaim> GetOtherClaims(Snapshot state, string stack, bool hidesOwners) =>
        from service in state.Services
        where !service.IsRemoved && service.Stack != stack
        let isDown = state.FindStack(service.Stack) is { IsDown: true }
        from port in service.PublishedPorts.Concat(service.Spec.Container.HostPorts)
        where !isDown || service.ChosenPorts.Values.Contains(port.Published)
        select new PortClaim(service.FullName, port) { IsOwnerHidden = hidesOwners };

    // A stack that was just deployed has no services and networks yet, only the claims in its record.
    private static IEnumerable<string> ValidateClaims(Snapshot state, StackSpec stack, bool hidesOwners)
    {
        if (
            state.FindClaim(StoredObjectKey.FromStack(stack.Name), StackResourceClaimCollector.Collect(stack)) is
            { } holder
        )
            yield return $"{(hidesOwners ? "Another stack" : $"Stack '{holder.Key.Name}'")} already uses {holder.Claim}. Change or remove it in one of the two stacks.";
    }

    private static bool IsTaken(PublishedPort port, ServerListeningPort own) =>
        IsTaken(port, new PublishedPortRange(port.Published, port.Published), own);

    private static bool IsTaken(PublishedPort port, PublishedPortRange range, ServerListeningPort own) =>
        own.Port >= range.First
        && own.Port <= range.Last
        && string.Equals(port.Protocol, own.Protocol, StringComparison.OrdinalIgnoreCase)
        && PublishedPort.SharesAddress(port.HostIp, own.HostIp);

    private static string DescribeStack(string? name, bool isHidden) => isHidden ? "another stack" : $"stack '{name}'";

    private static string? DescribeOtherOwner(Network? existing, string stack, bool hidesOwners) =>
        existing switch
        {
            { Stack: { } owner, IsRemoved: false } when owner != stack =>
                $"belongs to {DescribeStack(owner, hidesOwners)}",
            { Stack: null, Spec.External: false } => "was created with 'gantry network create'",
            _ => null,
        };

    private static IEnumerable<string> ValidateNetworks(Snapshot state, StackSpec stack, bool hidesOwners)
    {
        // Other stacks get their subnets only with their first task. Evaluated only for a network with a fixed subnet.
        var declared = state
            .Stacks.Where(other => other.Name != stack.Name && !other.IsRemoved)
            .SelectMany(other => state.FindStackRevision(other.Name, other.Revision)?.Networks ?? [])
            .Where(n => !n.External);
        foreach (var network in stack.Networks.Where(n => !n.External))
        {
            if (DescribeOtherOwner(state.FindNetwork(network.Name), stack.Name, hidesOwners) is { } owner)
                yield return $"Network '{network.Name}' {owner}. Rename it, or mark it as external to share it.";

            // The stack's own networks that are no longer in the file are removed first.
            var others = state.Networks.Where(n =>
                n.Name != network.Name && (n.Stack != stack.Name || stack.Networks.Any(other => other.Name == n.Name))
            );
            var taken = others
                .SelectMany(n => n.Subnets.Values)
                .Concat(declared.Select(n => n.Subnet).OfType<string>());
            if (
                network.Subnet is { } subnet
                && new SubnetPool(state.Settings.AddressPool).ValidateSubnet(subnet, [.. taken]) is { } rejection
            )
                yield return $"Network '{network.Name}': {rejection}";
            if (
                FindIpv6Conflict(
                    network,
                    others
                        .Where(n => n.Stack != stack.Name)
                        .Select(n => n.Spec)
                        .Concat(declared)
                        .Concat(stack.Networks.TakeWhile(n => n.Name != network.Name))
                ) is
                { } other
            )
                yield return $"Network '{network.Name}': Subnet {network.Ipv6Subnet} overlaps with {other.Ipv6Subnet} of {(hidesOwners ? "another network" : $"network '{other.Name}'")}. Choose another one.";
        }
    }

    private static NetworkSpec? FindIpv6Conflict(NetworkSpec network, IEnumerable<NetworkSpec> others) =>
        network.Ipv6Subnet is { } subnet
            ? others.FirstOrDefault(n =>
                n is { External: false, Ipv6Subnet: { } taken } && NetworkSubnetCalculator.Overlaps(subnet, taken)
            )
            : null;

    // A volume has one owner, who can remove it. So no role may declare the volume of another as its own.
    private static IEnumerable<string> ValidateVolumes(Snapshot state, StackSpec stack, bool hidesOwners)
    {
        foreach (var volume in stack.Volumes.Where(v => !v.External))
        {
            var standalone = state.Volumes.Where(existing => existing.IsStandalone);
            if (
                standalone.FirstOrDefault(existing => VolumeNameTemplate.Matches(volume.Name, existing.Name)) is
                { } created
            )
                yield return $"Volume '{created.Name}' was created with 'gantry volume create'. Mark it as external to use it.";
            var ofOtherStacks = state.Volumes.Where(existing =>
                existing.Stack is not null && existing.Stack != stack.Name
            );
            if (
                ofOtherStacks.FirstOrDefault(existing => CanNameSameVolume(volume.Name, existing.Name)) is
                { Stack: var owner }
            )
                yield return $"Volume '{volume.Name}' belongs to {DescribeStack(owner, hidesOwners)}. Rename it, or mark it as external to share it.";
            if (FindOtherKind(state, volume) is { } node)
                yield return $"Volume '{volume.Name}' exists on node {node.Name} as another kind of storage, and Docker cannot change a volume. Give the new one another name, and copy the data.";
        }
    }

    // The node would go on using its volume, while placement and backups follow the file. What is deployed already stays valid.
    private static Node? FindOtherKind(Snapshot state, VolumeSpec desired)
    {
        return desired.SharedOn is not null || (state.FindVolume(desired.Name) is { } stored && !Differs(stored.Spec))
            ? null
            : state.Nodes.FirstOrDefault(node =>
                node.MadeVolumes?.Any(made => made.Name == desired.Name && Differs(made)) is true
            );

        bool Differs(VolumeSpec other) =>
            (other.IsLocal, other.IsPersistent) != (desired.IsLocal, desired.IsPersistent);
    }

    private static bool CanNameSameVolume(string one, string other) =>
        VolumeNameTemplate.Matches(one, other) || VolumeNameTemplate.Matches(other, one);

    [GeneratedRegex(@"\A[a-z0-9][a-z0-9_-]{0,62}\z")]
    private static partial Regex NameRegex();

    // The same names as in compose; a name is also a DNS name and part of a container's name.
    [GeneratedRegex(@"\A(?=.{1,63}\z)[A-Za-z0-9_][A-Za-z0-9_-]*(?:\.[A-Za-z0-9_-]+)*\z")]
    private static partial Regex ServiceRegex();

    [GeneratedRegex(@"\A(.+)\.([1-9][0-9]*)\z")]
    private static partial Regex TaskNameRegex();
}

/// <summary>A port that this server listens on itself.</summary>
/// <param name="Protocol"><c>tcp</c> or <c>udp</c>.</param>
/// <param name="HostIp">The host address, or null for all addresses.</param>
/// <param name="Use">What the port is used for, for example <c>the control API</c>.</param>
internal sealed record ServerListeningPort(int Port, string Protocol, string? HostIp, string Use);
