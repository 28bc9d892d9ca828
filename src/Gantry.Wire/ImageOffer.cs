using Gantry.Model.Ids;

namespace Gantry.Wire;

/// <summary>Describes the image that a sender offers, or why it cannot send one.</summary>
/// <param name="Id">See <see cref="Images.ImageContentId"/>.</param>
/// <param name="Bytes">Size on disk.</param>
/// <param name="Layers">Digests of the uncompressed layers, base first.</param>
public sealed record ImageOffer(string Id, long Bytes, IReadOnlyList<string> Layers)
{
    /// <summary>Why there is no image to send; null when there is one.</summary>
    public string? Problem { get; init; }

    /// <summary>Whether the <see cref="Problem"/> may pass: a node has the image, but cannot send it now.</summary>
    public bool IsTemporary { get; init; }

    /// <summary>The names that it has at the sender, as the engine lists them.</summary>
    public IReadOnlyList<string> Tags
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Whether the node that sends it has it from a registry.</summary>
    public bool IsPulled { get; init; }

    /// <summary>The node that sends it; set by the manager.</summary>
    public NodeId? From { get; init; }

    /// <summary>
    /// Whether the manager sends it from the cluster's registry. Unlike a node, it is trusted to send the right image.
    /// </summary>
    public bool IsFromRegistry { get; init; }

    /// <summary>Name of the WebSocket sub-protocol over which clients send images.</summary>
    public const string Protocol = "gantry.image.v2";

    public static ImageOffer FromProblem(string problem) => new("", 0, []) { Problem = problem };
}
