using System.Text.RegularExpressions;
using Gantry.Manager.State;
using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Model.Tasks;

namespace Gantry.Manager.Orchestration.Volumes;

/// <summary>Decides how writable host folders hold the slots of a service on their nodes. Pure. See decision 0067.</summary>
internal static partial class HostFolderRules
{
    /// <summary>Whether a host folder keeps the task on its node, so that it is never replaced on another one.</summary>
    public static bool KeepsOnNode(Snapshot state, ServiceTask task) =>
        state.Find(task.ServiceId) is { } service && FindPin(state, service) is { } pin && pin.Node == task.NodeId;

    /// <returns>The task's folders on its node's own disks; null if it has none, or can move away from them.</returns>
    public static List<string>? FindOwned(Snapshot state, Service service, ServiceTask task) =>
        service.HostFolders is not null
        && (KeepsOnNode(state, task) || ParseNamedNodes(service.Spec).Any(named => named.IsRequired))
            ? [.. GetMounted(state, service).Where(folder => folder.Node == task.NodeId).Select(folder => folder.Path)]
            : null;

    /// <returns>The folder whose node is the only one on which the service may run; null if there is none.</returns>
    public static HostFolder? FindPin(Snapshot state, Service service) =>
        GetHomes(state, GetOwner(state, service), slot: 1).LastOrDefault(home => home.IsPin).Folder;

    /// <returns>The current folder of a slot or of its sidecars; null if none is known.</returns>
    public static HostFolder? FindHome(Snapshot state, Service service, int slot) =>
        GetHomes(state, service, slot).LastOrDefault().Folder;

    /// <summary>Whether the service or one of its sidecars is known to have a folder on a node.</summary>
    public static bool HasFolders(Snapshot state, Service service) =>
        GetMembers(state, service).Any(member => GetMounted(state, member).Any());

    /// <summary>Returns the services that cannot run without this node, each with its folder there.</summary>
    public static IEnumerable<(Service Service, HostFolder Folder)> FindPinned(Snapshot state, NodeId node) =>
        from service in state.Services
        where service is { HostFolders: not null, WantedReplicas: > 0 }
        let pin = FindPin(state, service)
        where pin?.Node == node
        select (service, pin);

    /// <summary>Returns the folders that an earlier service of this name has left, and that this one has not taken over yet.</summary>
    public static List<HostFolder> FindRetained(Snapshot state, Service service) =>
        [
            .. state
                .Nodes.SelectMany(node => node.RetainedFolders ?? [])
                .Where(entry => entry.WasLeftBy(service))
                .Select(entry => entry.Folder),
        ];

    /// <summary>Returns the recorded folders that matter under the present spec of the service.</summary>
    public static IEnumerable<HostFolder> GetMounted(Snapshot state, Service service) =>
        (service.HostFolders ?? []).Where(folder =>
            HostPaths.GetUnshared(service.Spec).Contains(folder.Path) && !IsReleased(state, service, folder)
        );

    /// <summary>Whether a constraint rules out the folder's node by name. Labels and roles change for other reasons.</summary>
    public static bool IsReleased(Snapshot state, Service service, HostFolder folder)
    {
        var node = state.Find(folder.Node);
        return ParseNamedNodes(GetOwner(state, service).Spec)
            .Any(named =>
            {
                var isSame = ((string[])[$"{folder.Node}", node?.Name ?? folder.NodeName]).Contains(
                    named.Node,
                    StringComparer.OrdinalIgnoreCase
                );

                // The name of a removed node can only mean the machine that has replaced it.
                return named.IsRequired ? !isSame || node is null : isSame;
            });
    }

    /// <summary>Returns the names and IDs of the nodes that constraints require or exclude.</summary>
    public static IEnumerable<(string Node, bool IsRequired)> ParseNamedNodes(ServiceSpec spec) =>
        from text in spec.Placement.Constraints
        let match = NamedNodeRegex().Match(text.Trim())
        where match.Success
        select (match.Groups["node"].Value, match.Groups["operator"].Value == "==");

    /// <summary>Returns the service that a sidecar, a one-off command or a pre_deploy job belongs to, or else itself.</summary>
    public static Service GetOwner(Snapshot state, Service service) =>
        (service.FileSpec.Container.SidecarOf ?? service.OneOffOf ?? PreDeployJob.FindServiceName(service.FileSpec))
            is { } name
            ? state.FindService(service.Stack, name) ?? service
            : service;

    private static IEnumerable<Service> GetMembers(Snapshot state, Service owner) =>
        state
            .GetServices(owner.Stack)
            .Where(member =>
                member is { HostFolders: not null, IsRemoved: false }
                && (member.Id == owner.Id || member.FileSpec.Container.SidecarOf == owner.Name)
            );

    private static IEnumerable<(HostFolder Folder, bool IsPin)> GetHomes(Snapshot state, Service owner, int slot) =>
        from member in GetMembers(state, owner)
        from folder in GetMounted(state, member)
        where folder.Slot == slot && folder.LeftAt is null
        select (
            folder,
            (owner.FileSpec.Replicas <= 1 || owner.Spec.Replicas <= 1)
                && member.PinningPaths?.Contains(folder.Path) == true
        );

    [GeneratedRegex(
        @"^node\.(?:id|name|hostname)\s*(?<operator>==|!=)\s*(?<node>.+)$",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant
    )]
    private static partial Regex NamedNodeRegex();
}
