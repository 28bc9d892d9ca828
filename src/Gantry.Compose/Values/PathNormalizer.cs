namespace Gantry.Compose.Values;

/// <summary>Handles paths as text: opens nothing and follows no links.</summary>
internal static class PathNormalizer
{
    /// <returns>The absolute host path; null if it is relative to an unknown folder.</returns>
    public static string? Resolve(string path, string? projectDirectory, string? home)
    {
        if (path.StartsWith('/'))
            return Clean(path);
        if (path == "~" || path.StartsWith("~/", StringComparison.Ordinal))
            return home is null ? null : Clean(home + path[1..]);
        return projectDirectory is null ? null : Clean($"{projectDirectory}/{path}");
    }

    /// <summary>Joins a folder and a path in it. The result is relative to the same base as the folder.</summary>
    public static string Join(string folder, string path) =>
        folder == "." || path.StartsWith('/') ? path : Clean($"{folder}/{path}");

    /// <summary>Returns the folder of a normalized path: <c>.</c> for a file in the project folder itself.</summary>
    public static string GetFolder(string path) =>
        path.LastIndexOf('/') switch
        {
            < 0 => ".",
            0 => "/",
            var slash => path[..slash],
        };

    /// <summary>Removes <c>.</c>, <c>..</c> and double slashes; an absolute path stays absolute.</summary>
    public static string Clean(string path)
    {
        var isAbsolute = path.StartsWith('/');
        var parts = new List<string>();
        foreach (var part in path.Split('/'))
        {
            if (part is "" or ".")
                continue;
            if (part is not "..")
                parts.Add(part);
            else if (parts.Count > 0 && parts[^1] is not "..")
                parts.RemoveAt(parts.Count - 1);
            else if (!isAbsolute)
                parts.Add(part);
        }

        return (isAbsolute ? "/" : "") + string.Join('/', parts);
    }
}
