namespace Gantry.Model.Api;

/// <summary>One image on one node, or in the cluster's registry.</summary>
/// <param name="Name">Its first tag, or its ID if it has none.</param>
/// <param name="Bytes">Includes layers that other images share, so less may be freed.</param>
public sealed record PrunedImage(string Name, long Bytes)
{
    /// <summary>The <see cref="Node"/> of an image in the cluster's registry. No node can have this name.</summary>
    public const string Registry = "the registry";

    /// <summary>The node's name, or "the registry"; set by the manager.</summary>
    public string Node
    {
        get;
        init => field = value ?? "";
    } = "";
}
