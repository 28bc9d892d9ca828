using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Nodes;
using Gantry.Model.Provisioning;
using Gantry.Model.Users;
using static Gantry.Web.Actions.CommandLine;

namespace Gantry.Web.Actions.Catalog;

/// <summary>The changes of nodes and managers, and of what is provisioned on them.</summary>
public static class NodeActions
{
    public static UserAction CreateJoinToken =>
        new("Add a node", "Add a node", $"gantry node token create", () => NodeApi.CreateJoinToken.Bind(new()))
        {
            Needs = Role.Admin,
        };

    public static UserAction PruneImages =>
        new("Remove unused", "Remove unused images", $"gantry image prune", () => ImageApi.Prune)
        {
            Needs = Role.Operator,
        };

    public static UserAction RemoveImage(string image) =>
        new("Remove", $"Remove {image}", $"gantry image rm {image}", () => ImageApi.Remove.Bind(new(image)));

    public static UserAction Cordon(string node) => SetAvailability(node, "Cordon", NodeAvailability.Pause);

    public static UserAction Uncordon(string node) => SetAvailability(node, "Uncordon", NodeAvailability.Active);

    public static UserAction Drain(string node) => SetAvailability(node, "Drain", NodeAvailability.Drain);

    public static UserAction Reboot(string node) =>
        new("Reboot", $"Reboot {node}", $"gantry node reboot {node}", () => NodeApi.Reboot.Bind(node, new()))
        {
            Needs = Role.Admin,
        };

    public static UserAction Remove(string node) =>
        new("Remove", $"Remove {node}", $"gantry node rm {node}", () => NodeApi.Remove.Bind(node))
        {
            Needs = Role.Operator,
        };

    public static UserAction AddLabel(string node, string key, string value) =>
        new("Add label", $"Add label {key}", $"gantry node update --label-add {key:KEY}={value:VALUE} {node}", () =>
            NodeApi.Update.Bind(node, new(LabelAdd: new Dictionary<string, string> { [key] = value }))
        )
        {
            Needs = Role.Operator,
        };

    public static UserAction RemoveLabel(string node, string key) =>
        new("Remove", $"Remove label {key}", $"gantry node update --label-rm {key} {node}", () =>
            NodeApi.Update.Bind(node, new(LabelRemove: [key]))
        )
        {
            Needs = Role.Operator,
        };

    public static UserAction Promote(string node) =>
        ChangeManager(node, "Promote", $"gantry node promote {node}", ClusterApi.Promote);

    public static UserAction Demote(string node) =>
        ChangeManager(node, "Demote", $"gantry node demote {node}", ClusterApi.Demote);

    public static UserAction MakeLeader(string node) =>
        ChangeManager(node, "Make leader", $"gantry cluster transfer-leader {node}", ClusterApi.TransferLeader) with
        {
            Title = $"Make leader: {node}",
        };

    public static UserAction Repair(ResourceItem resource) =>
        new(
            "Repair",
            $"Repair {resource.Name}",
            $"gantry {Verbatim(ResourceKindNames.Get(resource.Kind).Command)} repair {resource.Name}",
            () => ResourceApi.Put(resource.Kind).Bind(resource.Name, resource.Spec).ExpectETag($"{resource.Version}")
        )
        {
            Needs = Role.Admin,
        };

    public static UserAction Remove(ResourceItem resource) =>
        new(
            "Remove",
            $"Remove {resource.Name}",
            $"gantry {Verbatim(ResourceKindNames.Get(resource.Kind).Command)} rm {resource.Name}",
            () => ResourceApi.Remove(resource.Kind).Bind(resource.Name)
        )
        {
            Needs = Role.Admin,
        };

    public static UserAction CancelOrRetry(NodeOperationItem operation)
    {
        var (verb, route) = operation.EndedAt is null ? ("Cancel", OperationApi.Cancel) : ("Retry", OperationApi.Retry);
        return new(
            $"{verb} operation",
            $"{verb} operation {operation.Id}",
            $"gantry operation {verb.ToLowerInvariant()} {operation.Id}",
            () => route.Bind($"{operation.Id}")
        )
        {
            Needs = Role.Admin,
        };
    }

    private static UserAction SetAvailability(string node, string verb, NodeAvailability availability) =>
        new(verb, $"{verb} {node}", $"gantry node {verb.ToLowerInvariant()} {node}", () =>
            NodeApi.Update.Bind(node, new(availability))
        )
        {
            Needs = Role.Operator,
        };

    private static UserAction ChangeManager(
        string node,
        string verb,
        CommandLine command,
        ApiRoute<ManagerSelection, ManagerSelection> route
    ) => new(verb, $"{verb} {node}", command, () => route.Bind(new([node]))) { Needs = Role.Admin };
}
