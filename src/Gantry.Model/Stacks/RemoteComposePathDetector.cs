namespace Gantry.Model.Stacks;

/// <summary>
/// Recognizes compose file paths that are not local files but would be fetched over the network by compose and docker.
/// </summary>
public static class RemoteComposePathDetector
{
    public static bool Is(string path) =>
        path.Contains("://", StringComparison.Ordinal)
        || path.StartsWith("git@", StringComparison.Ordinal)
        || path.StartsWith("github.com/", StringComparison.Ordinal);
}
