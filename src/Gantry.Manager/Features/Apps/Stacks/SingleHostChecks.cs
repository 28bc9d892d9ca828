using System.Net;
using Gantry.Model.Api;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>Finds where a file that was written for one machine behaves differently in a cluster. Pure.</summary>
internal static class SingleHostChecks
{
    private const int MaxPortsShown = 10;

    /// <summary>Returns why the stack cannot be kept on the node of <c>x-gantry.node</c>.</summary>
    public static IEnumerable<string> ValidateNode(Snapshot state, StackSpec stack)
    {
        if (stack.Node is not { } name)
            return [];
        if (state.FindNode(name) is not { } node)
            return [$"x-gantry.node: there is no node '{name}'. List the nodes with 'gantry node ls'."];

        // The constraint of one service says that its folder was copied. A key for all services does not.
        return from spec in stack.Services
            let service = state.FindService(stack.Name, spec.Name)
            where service is not null && !HostFolderRules.ParseNamedNodes(service.Spec).Any(named => named.IsRequired)
            let folder = HostFolderRules.ListPins(state, service).FirstOrDefault(pin => pin.Node != node.Id)
            where folder is not null
            select $"x-gantry.node: {service.FullName} has its data in the folder {HostFolderMessages.FormatLocation(state, folder)}. Choose that node. Or copy the folder, and first move this service with the constraint node.name=={name}.";
    }

    /// <param name="isPlan">Adds what is true of most stacks, and so would not be read in each deploy.</param>
    public static List<WarningGroup> FindNotes(Snapshot state, StackSpec stack, bool isPlan) =>
        [
            new("docker_socket", [.. DescribeSocketUsers(state, stack)]),
            new("client_address", isPlan && state.Nodes.Skip(1).Any() ? [.. DescribeHiddenAddresses(stack)] : []),
        ];

    private static IEnumerable<string> DescribeSocketUsers(Snapshot state, StackSpec stack)
    {
        var users = stack
            .Services.Where(spec => !spec.Mode.IsGlobal && spec.Container.Mounts.Any(IsDockerSocket))
            .Select(spec => spec.Name)
            .ToList();
        if (users is [] || stack.Node is not null || stack.Services.Count == 1)
            yield break;

        var node = state.Nodes.Take(2).ToList() is [var only] ? only.Name : "NODE";
        yield return $"Through Docker's socket, {string.Join(", ", users)} can see only the containers of one node, and they lack the label {StackSpec.ComposeServiceLabel}. "
            + $"To keep the stack on one node and add that label, write at the top level of the file: x-gantry: {{node: {node}}}";
    }

    private static bool IsDockerSocket(Mount mount) =>
        mount is { Type: MountType.Bind, Source: { } path }
        && (path.TrimEnd('/') is "/run" or "/var/run" || path.EndsWith("/docker.sock", StringComparison.Ordinal));

    private static IEnumerable<string> DescribeHiddenAddresses(StackSpec stack) =>
        from service in stack.Services
        let ports = service
            .Ports.Where(port => !(IPAddress.TryParse(port.HostIp, out var address) && IPAddress.IsLoopback(address)))
            .Select(port => port.Target)
            .Distinct()
            .ToList()
        where ports.Count > 0
        select $"On port {string.Join(", ", ports.Take(MaxPortsShown))}{(ports.Count > MaxPortsShown ? " and others" : "")}, {stack.Name}_{service.Name} sees a private address instead of the client's address if the client connects to another node. If it trusts or bans clients by their address, publish the port with mode: host.";
}
