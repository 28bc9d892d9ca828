using Gantry.Compose.Values;
using Gantry.Model.Stacks;

namespace Gantry.Compose;

/// <summary>Finds files of a bundle by path.</summary>
internal static class BundleFileFinder
{
    /// <summary>
    /// Finds a file that a compose file refers to; null if the bundle does not have it, or it is not text.
    /// </summary>
    /// <param name="path">The path, relative to the project folder; <c>./a</c> and <c>a</c> are the same.</param>
    public static BundleFile? Find(this Bundle bundle, string path) => FindByPath(bundle.Files, path);

    /// <summary>Like <see cref="Find"/>, but also searches the compose files.</summary>
    public static BundleFile? FindCompose(this Bundle bundle, string path) =>
        FindByPath(bundle.Files, path) ?? FindByPath(bundle.ComposeFiles, path);

    private static BundleFile? FindByPath(IReadOnlyList<BundleFile> files, string path)
    {
        var cleaned = PathNormalizer.Clean(path);
        return files.FirstOrDefault(f => !f.IsBase64 && PathNormalizer.Clean(f.Path) == cleaned);
    }
}
