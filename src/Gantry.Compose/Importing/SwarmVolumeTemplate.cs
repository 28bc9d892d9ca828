namespace Gantry.Compose.Importing;

/// <summary>
/// The source of a Swarm mount that names another volume on each node. Swarm does not keep a slot on its node, so a name
/// with <c>{{.Task.Slot}}</c> would not find a replica's data. Pure.
/// </summary>
/// <remarks>source: SwarmKit expands the source of a mount with Go's <c>text/template</c>.</remarks>
public static class SwarmVolumeTemplate
{
    private const string Condition = "if eq .Node.ID";

    /// <param name="volumes">At least two. The last one is also the name for all other nodes.</param>
    public static string CreatePerNode(IReadOnlyList<(string SwarmNodeId, string Name)> volumes) =>
        "{{"
        + string.Concat(
            volumes.SkipLast(1).Select(volume => $"{Condition} \"{volume.SwarmNodeId}\"}}}}{volume.Name}{{{{else ")
        )
        + "}}"
        + volumes[^1].Name
        + "{{end}}";

    /// <summary>Whether <see cref="CreatePerNode"/> has made this source.</summary>
    public static bool IsPerNode(string source) => source.StartsWith("{{" + Condition, StringComparison.Ordinal);
}
