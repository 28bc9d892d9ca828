namespace Gantry.Model.Api;

/// <summary>The images that a prune removed from the nodes, or would remove in a dry run.</summary>
/// <param name="Missing">Names of the nodes that did not respond.</param>
public sealed record ImagePruneResponse(IReadOnlyList<PrunedImage> Items, IReadOnlyList<string> Missing);
