namespace Gantry.Host.Files;

/// <summary>Resolves symbolic links in every part of a path.</summary>
public static class SymbolicLinkResolver
{
    // The kernel's limit.
    private const int MaxLinks = 40;

    private static readonly char[] Separators = [Path.DirectorySeparatorChar, Path.AltDirectorySeparatorChar];

    public static bool IsInside(string folder, string path)
    {
        // On Windows, a colon after the drive names an alternate data stream, which the comparison cannot judge.
        var real = Resolve(path);
        if (OperatingSystem.IsWindows() && real.LastIndexOf(':') > 1)
            return false;

        // The default file systems of macOS and Windows ignore case.
        return real.StartsWith(
            Resolve(folder).TrimEnd(Separators) + Path.DirectorySeparatorChar,
            OperatingSystem.IsLinux() ? StringComparison.Ordinal : StringComparison.OrdinalIgnoreCase
        );
    }

    /// <summary>Returns the absolute path without links; parts that do not exist are unchanged.</summary>
    /// <param name="rootFolder">Where the root of the path is on this machine, if that is a container's.</param>
    public static string Resolve(string path, string rootFolder = "")
    {
        var pending = new Stack<string>();
        var real = PushParts(pending, Path.GetFullPath(path));
        for (var links = 0; pending.TryPop(out var part); )
        {
            if (part == "..")
            {
                real = Path.GetDirectoryName(real) ?? real;
                continue;
            }

            var next = Path.Combine(real, part);
            if (new FileInfo(rootFolder + next).LinkTarget is not { } target || ++links > MaxLinks)
            {
                real = next;
                continue;
            }

            if (PushParts(pending, target) is { Length: > 0 } root)
                real = Path.GetFullPath(root, real);
        }

        return real;
    }

    /// <returns>The root of the path, which is not pushed; empty if the path is relative.</returns>
    private static string PushParts(Stack<string> pending, string path)
    {
        var root = Path.GetPathRoot(path) ?? "";
        var parts = path[root.Length..].Split(Separators, StringSplitOptions.RemoveEmptyEntries);
        foreach (var part in parts.Where(p => p != ".").Reverse())
            pending.Push(part);
        return root;
    }
}
