using System.Text.RegularExpressions;
using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Store;

namespace Gantry.Orchestration.Volumes;

/// <summary>Decides how writable host folders hold the slots of a service on their nodes. Pure. See decision 0067.</summary>
internal static partial class HostFolderRules
{
    /// <summary>Whether a host folder keeps the task on its node, so that it is never replaced on another one.</summary>
    public static bool KeepsOnNode(Snapshot state, ServiceTask task) =>
        state.Find(task.ServiceId) is { } service
        && FindPin(state, service, task.Slot) is { } pin
        && pin.Node == task.NodeId;

    /// <returns>The task's folders on its node's own disks; null if it has none, or can move away from them.</returns>
    public static List<string>? FindOwned(Snapshot state, Service service, ServiceTask task) =>
        service.HostFolders is not null
        && (KeepsOnNode(state, task) || ParseNamedNodes(service.Spec).Any(named => named.IsRequired))
            ? [.. GetMounted(state, service).Where(folder => folder.Node == task.NodeId).Select(folder => folder.Path)]
            : null;

    /// <returns>The folder whose node is the only one on which the slot may run; null if there is none.</returns>
    public static HostFolder? FindPin(Snapshot state, Service service, int slot)
    {
        var owner = GetOwner(state, service);
        var own = IsSingle(owner) ? 1 : slot;
        return GetHomes(state, owner).LastOrDefault(home => home.IsPin && home.Folder.Slot == own).Folder;
    }

    /// <summary>Returns the result of <see cref="FindPin"/> for each slot that has a folder of its own.</summary>
    public static IEnumerable<HostFolder> ListPins(Snapshot state, Service service)
    {
        var owner = GetOwner(state, service);
        var slots = IsSingle(owner) ? 1 : owner.Spec.Replicas;
        return GetHomes(state, owner)
            .Where(home => home.IsPin && home.Folder.Slot <= slots)
            .GroupBy(home => home.Folder.Slot, (_, homes) => homes.Last().Folder);
    }

    /// <summary>Returns the current folders of the service that its tasks would leave if their node were lost.</summary>
    public static IEnumerable<HostFolder> ListMovable(Snapshot state, Service service) =>
        ParseNamedNodes(service.Spec).Any(named => named.IsRequired)
            ? []
            : GetHomes(state, service).Where(home => !home.IsPin).Select(home => home.Folder);

    /// <summary>Whether the slots of a service wait for folders of their own.</summary>
    public static bool HasPinPerSlot(Snapshot state, Service service) =>
        !IsSingle(service) && GetHomes(state, service).Any(home => home.IsPin);

    /// <summary>Whether all tasks share the folders of the first slot. That includes those which a scale adds.</summary>
    public static bool IsSingle(Service service) => service.FileSpec.Replicas <= 1 || service.Spec.Replicas <= 1;

    /// <returns>The current folder of a slot or of its sidecars; null if none is known.</returns>
    public static HostFolder? FindHome(Snapshot state, Service service, int slot) =>
        GetHomes(state, service).LastOrDefault(home => home.Folder.Slot == slot).Folder;

    /// <summary>Whether the service or one of its sidecars is known to have a folder on a node.</summary>
    public static bool HasFolders(Snapshot state, Service service) =>
        GetMembers(state, service).Any(member => GetMounted(state, member).Any());

    /// <summary>Returns the services with a slot that cannot run without this node, each with its folder there.</summary>
    public static IEnumerable<(Service Service, HostFolder Folder)> FindPinned(Snapshot state, NodeId node) =>
        from service in state.Services
        where service is { HostFolders: not null, WantedReplicas: > 0 }
        from pin in ListPins(state, service)
        where pin.Node == node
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

    private static IEnumerable<(HostFolder Folder, bool IsPin)> GetHomes(Snapshot state, Service owner) =>
        from member in GetMembers(state, owner)
        from folder in GetMounted(state, member)
        where folder.LeftAt is null
        select (folder, IsPinning(owner, member, folder.Path));

    private static bool IsPinning(Service owner, Service member, string path) =>
        member.FileSpec.Placement.LocalFolders?.Contains(path) is true
        || (member.PinningPaths?.Contains(path) is true && (member.PinsReplicas || IsSingle(owner)));

    [GeneratedRegex(
        @"^node\.(?:id|name|hostname)\s*(?<operator>==|!=)\s*(?<node>.+)$",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant
    )]
    private static partial Regex NamedNodeRegex();
}
