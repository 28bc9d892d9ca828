namespace Gantry.Model.Api;

/// <summary>One image on one node.</summary>
/// <param name="Name">Its first tag, or its ID if it has none.</param>
/// <param name="Bytes">Includes layers that other images share, so less may be freed.</param>
public sealed record PrunedImage(string Name, long Bytes)
{
    /// <summary>The node's name; set by the manager.</summary>
    public string Node
    {
        get;
        init => field = value ?? "";
    } = "";
}
