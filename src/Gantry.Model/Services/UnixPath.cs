namespace Gantry.Model.Services;

/// <summary>Compares paths with forward slashes as text, on any operating system. Pure.</summary>
public static class UnixPath
{
    /// <summary>Whether the path is the folder, or lies in it. The folder may end in a slash.</summary>
    public static bool Contains(string folder, string path) =>
        $"{path}/".StartsWith($"{folder.TrimEnd('/')}/", StringComparison.Ordinal);
}
