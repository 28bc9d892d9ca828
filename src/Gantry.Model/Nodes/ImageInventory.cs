using Gantry.Model.Ids;
using Gantry.Model.Services;

namespace Gantry.Model.Nodes;

/// <summary>The images on a node's engine, as its worker last reported them.</summary>
public sealed record ImageInventory(NodeId NodeId, IReadOnlyList<NodeImage> Images)
{
    public NodeImage? Find(string image)
    {
        var name = ImageReferenceParser.ToFamiliarName(image);
        return Images.FirstOrDefault(i => i.Is(name));
    }
}
