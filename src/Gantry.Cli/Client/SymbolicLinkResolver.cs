namespace Gantry.Cli.Client;

/// <summary>Resolves symbolic links in every part of a path.</summary>
internal static class SymbolicLinkResolver
{
    // The kernel's limit.
    private const int MaxLinks = 40;

    public static bool IsInside(string folder, string path)
    {
        var root = Resolve(folder).TrimEnd('/') + "/";
        return Resolve(path).StartsWith(root, StringComparison.Ordinal);
    }

    /// <summary>Returns the absolute path without links; parts that do not exist are unchanged.</summary>
    public static string Resolve(string path)
    {
        var pending = new Stack<string>(
            Path.GetFullPath(path).Split('/', StringSplitOptions.RemoveEmptyEntries).Reverse()
        );
        var real = "/";
        for (var links = 0; pending.TryPop(out var part); )
        {
            if (part == "..")
            {
                real = Path.GetDirectoryName(real) ?? "/";
                continue;
            }

            var next = Path.Combine(real, part);
            if (new FileInfo(next).LinkTarget is not { } target || ++links > MaxLinks)
            {
                real = next;
                continue;
            }

            if (target.StartsWith('/'))
                real = "/";
            foreach (
                var step in target.Split('/', StringSplitOptions.RemoveEmptyEntries).Reverse().Where(s => s != ".")
            )
                pending.Push(step);
        }

        return real;
    }
}
