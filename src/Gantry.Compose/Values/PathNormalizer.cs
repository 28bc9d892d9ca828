namespace Gantry.Compose.Values;

/// <summary>Handles paths as text: opens nothing and follows no links.</summary>
public static class PathNormalizer
{
    /// <returns>The absolute host path; null if it is relative to an unknown folder or to one on Windows.</returns>
    public static string? Resolve(string path, string? projectDirectory, string? home)
    {
        if (path.StartsWith('/'))
            return Clean(path);
        if (path == "~" || path.StartsWith("~/", StringComparison.Ordinal))
            return home is null || IsWindowsPath(home) ? null : Clean(home + path[1..]);
        return projectDirectory is null || IsWindowsPath(projectDirectory) ? null : Clean($"{projectDirectory}/{path}");
    }

    /// <summary>Whether the path starts with a drive or a network share. The server gets these from clients.</summary>
    public static bool IsWindowsPath(string? path) => path is [not '/', ':', '\\' or '/', ..] or ['\\', '\\', ..];

    /// <summary>Returns the last part of a path on the client.</summary>
    public static string GetName(string path) =>
        (IsWindowsPath(path) ? path.Replace('\\', '/') : path).TrimEnd('/').Split('/')[^1];

    /// <summary>Joins a folder and a path in it. The result is relative to the same base as the folder.</summary>
    public static string Join(string folder, string path) =>
        folder == "." || path.StartsWith('/') || IsWindowsPath(path) ? path : Clean($"{folder}/{path}");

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
