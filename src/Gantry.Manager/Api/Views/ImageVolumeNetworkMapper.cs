using Gantry.Manager.Planning;
using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Services;

namespace Gantry.Manager.Api.Views;

/// <summary>Converts images, networks and registries to their API representation. Pure.</summary>
internal static class ImageVolumeNetworkMapper
{
    /// <summary>The images that services run, then the others that nodes have.</summary>
    public static IEnumerable<ImageItem> Images(Snapshot state)
    {
        var onNodes = (from inventory in state.Images
                       let node = state.Find(inventory.NodeId)
                       where node is not null
                       from image in inventory.Images
                       select (node.Name, Image: image)).ToList();
        var used = UsedImages(state)
            .Select(i => WithNodes(i, onNodes.FindAll(n => n.Image.Is(ImageReferenceParser.Familiar(i.Identity ?? i.Reference)))))
            .ToList();
        var others = from onNode in onNodes
                     from tag in onNode.Image.Tags
                     group onNode by (tag, onNode.Image.Id) into same
                     let image = same.First().Image
                     where !used.Exists(u => image.Is(ImageReferenceParser.Familiar(u.Identity ?? u.Reference)))
                     orderby same.Key
                     select WithNodes(new ImageItem(same.Key.tag, image.Identity, image.Digests.Count == 0, []), [.. same]);
        return used.Concat(others);
    }

    private static ImageItem WithNodes(ImageItem item, List<(string Name, NodeImage Image)> onNodes) => item with
    {
        Bytes = onNodes.Count > 0 ? onNodes[0].Image.Bytes : 0,
        Nodes = [.. onNodes.Select(n => n.Name).Distinct().Order(StringComparer.Ordinal)],
    };

    // A service that has not run yet, such as a scheduled job, is listed with the others of its tag, if they agree.
    private static IEnumerable<ImageItem> UsedImages(Snapshot state) =>
        from service in state.Services
        where !service.IsRemoved
        group (Service: service, Revision: state.FindRevision(service.Id, service.Revision)) by service.Spec.Container.Image into ofTag
        let known = ofTag.Where(u => !u.Service.FileSpec.ImageByName).Select(u => u.Revision?.ImageIdentity).OfType<string>().Distinct().ToList()
        from user in ofTag
        let identity = user.Service.FileSpec.ImageByName ? null : user.Revision?.ImageIdentity ?? (known is [var only] ? only : null)
        group (service: user.Service, revision: user.Revision) by (Image: ofTag.Key, identity) into image
        orderby image.Key.Image, image.Key.identity
        select new ImageItem(
            image.Key.Image,
            image.Key.identity,
            image.Key.identity is not null && image.Any(i => i.revision is { IsLocalImage: true } or { Container.BuiltImage: not null }),
            [.. image.Select(i => i.service.FullName).Order(StringComparer.Ordinal)]);

    public static IEnumerable<NetworkItem> Networks(Snapshot state) =>
        state.Networks.Select(n => new NetworkItem(
            n.Name,
            n.Stack,
            n.Spec.Driver,
            n.Spec.External,
            n.Spec.Internal,
            ByName(state, n.Subnets),
            ByName(state, n.Problems))
        {
            Drift = ByName(state, NetworkAndVolumeDriftDetector.Of(state, n.Spec)),
        });

    public static IEnumerable<RegistryItem> Registries(Snapshot state) =>
        state.Registries.Select(r => new RegistryItem(r.Host, r.Username, r.UpdatedAt));

    public static Dictionary<string, string> ByName(Snapshot state, IReadOnlyDictionary<NodeId, string> ofNodes) =>
        ofNodes.OrderBy(n => n.Key).ToDictionary(n => NameOf(state, n.Key), n => n.Value);

    private static string NameOf(Snapshot state, NodeId id) => state.Find(id)?.Name ?? id.ToString();
}

/// <summary>Converts a node to its API representation. Pure.</summary>
internal static class NodeItemMapper
{
    /// <param name="current">The node of this server; null when it has no worker.</param>
    /// <param name="usages">The last reported resource usage of the nodes.</param>
    public static NodeItem Of(Snapshot state, Node node, NodeId? current, NodeResourceUsageCache usages) => new(
        node.Id,
        node.Name,
        node.State,
        node.Availability,
        node.Address,
        node.IsManager,
        node.Id == current,
        node.Facts,
        usages.Of(node),
        state.HeldOn(node.Id),
        state.HoldingOn(node.Id),
        NodeDiskPressureDetector.ProblemOf(node),
        node.Labels,
        node.CreatedAt)
    {
        IngressProblem = node.IngressProblem,
        CpuLastHour = usages.History.CpuLastHour(node.Id),
    };
}

/// <summary>Converts a join token to its API representation. Pure.</summary>
internal static class JoinTokenItemMapper
{
    public static JoinTokenItem Of(JoinToken token, DateTimeOffset now) => new(
        token.Id, token.Role, token.UsesLeft, token.CreatedAt, token.ExpiresAt, token.CreatedBy, token.IsOpen(now));
}
