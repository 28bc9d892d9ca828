using Gantry.Model.NodeOperations;

namespace Gantry.Worker.Provisioning;

/// <summary>Reads the mounts of this node.</summary>
internal static class MountTable
{
    /// <summary>Returns the mount points whose path starts with a prefix, the deepest first.</summary>
    public static List<string> Find(string prefix) =>
        [
            .. File.ReadLines("/proc/self/mounts")
                .Select(line => line.Split(' ')[1].Replace(@"\040", " ", StringComparison.Ordinal))
                .Where(path => path.StartsWith(prefix, StringComparison.Ordinal))
                .OrderDescending(StringComparer.Ordinal),
        ];

    /// <summary>Deletes a folder with its content. Does nothing if it does not exist.</summary>
    /// <exception cref="NodeOperationException">Another file system is mounted at or below it.</exception>
    public static void DeleteFolder(string folder)
    {
        if (Find(folder).Find(path => path == folder || path[folder.Length] == '/') is { } mount)
            throw new NodeOperationException(
                $"{folder} was not deleted, because a file system is mounted at {mount}. Unmount it first."
            );
        if (Directory.Exists(folder))
            Directory.Delete(folder, recursive: true);
    }
}
