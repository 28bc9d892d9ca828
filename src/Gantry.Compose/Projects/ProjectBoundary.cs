using Gantry.Host.Files;

namespace Gantry.Compose.Projects;

/// <summary>Decides which files of this machine a compose file may name: those in its folder, and in its git checkout.</summary>
/// <param name="home">The user's home directory. A checkout that contains it does not count.</param>
public sealed class ProjectBoundary(string folder, string? home)
{
    public const string GitFolder = ".git";

    /// <summary>A folder that the user has named instead of the checkout.</summary>
    public string? Root { private get; init; }

    /// <summary>Follows symbolic links. Excludes git's own files, where CI systems store tokens.</summary>
    public bool Contains(string path)
    {
        var root = Root ?? FindCheckout() ?? folder;
        return (IsAtOrBelow(root, path) || (Root is null && IsAtOrBelow(folder, path)))
            && !IsAtOrBelow(Path.Combine(root, GitFolder), path);
    }

    /// <returns>The root of the innermost git checkout around an absolute path; null if there is none.</returns>
    public static string? FindCheckout(string? path)
    {
        while (path is not null && !Path.Exists(Path.Combine(path, GitFolder)))
            path = Path.GetDirectoryName(path);
        return path;
    }

    private static bool IsAtOrBelow(string parent, string path) =>
        SymbolicLinkResolver.IsInside(parent, path)
        || SymbolicLinkResolver.Resolve(parent) == SymbolicLinkResolver.Resolve(path);

    private string? FindCheckout()
    {
        var root = FindCheckout(folder);
        return root is not null && home is { Length: > 0 } && IsAtOrBelow(root, home) ? null : root;
    }
}
