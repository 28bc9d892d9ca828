using Gantry.Model.Ids;

namespace Gantry.Wire;

// An image goes from one engine to another over a bidirectional stream: the request (from a worker only), the offer,
// the acceptance, the layout, and then a request and an answer for each layer that the receiver lacks.

/// <summary>The first message that a worker sends when it needs an image that other nodes may have.</summary>
/// <param name="Image">Reference or id.</param>
public sealed record ImageTransferRequest(string Image)
{
    /// <summary>Only if no registry has the image, as far as the nodes that have it know.</summary>
    public bool IsOnlyIfLocal { get; init; }

    /// <summary>Nodes from which a transfer failed.</summary>
    public IReadOnlyList<NodeId> Failed
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>
    /// Set if <see cref="Image"/> is the digest of a project tree of this stack. Frames then follow the offer: the tree,
    /// the digests that the node wants, each on a line, and these chunks.
    /// </summary>
    public string? FilesOfStack { get; init; }
}
