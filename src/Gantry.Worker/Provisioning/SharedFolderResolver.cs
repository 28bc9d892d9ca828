using Gantry.Model.NodeOperations;
using Gantry.Model.Services;

namespace Gantry.Worker.Provisioning;

/// <summary>Decides which folders this node exports.</summary>
internal static class SharedFolderResolver
{
    /// <summary>Returns the absolute path of the folder of a new export. The folder need not exist.</summary>
    /// <param name="allowed">The node's <c>--shared-dir</c>.</param>
    /// <param name="folder">Absolute, or relative to <paramref name="allowed"/>.</param>
    /// <exception cref="NodeOperationException">It is outside the allowed folder, or overlaps with another export.</exception>
    public static string Resolve(string allowed, string folder, IEnumerable<NfsExport> others)
    {
        var root = Path.TrimEndingDirectorySeparator(Path.GetFullPath(allowed));
        var path = Path.TrimEndingDirectorySeparator(Path.GetFullPath(folder, root));
        if (path == root || !UnixPath.Contains(root, path))
            throw new NodeOperationException(
                $"{path} is not below {root}, the only folder that this node shares. Choose another folder, or start the node with another --shared-dir."
            );

        // The path goes into the server's configuration in quotes.
        if (path.Any(c => c is '"' or '\\' || char.IsControl(c)))
            throw new NodeOperationException(
                "The path of a shared folder cannot contain quotes, backslashes or control characters."
            );

        for (var step = path; step != root; step = Path.GetDirectoryName(step)!)
        {
            if (new DirectoryInfo(step).LinkTarget is not null)
                throw new NodeOperationException(
                    $"{step} is a symbolic link, which may lead outside {root}. Use a bind mount instead."
                );
        }

        return
            others.FirstOrDefault(other =>
                UnixPath.Contains(other.Folder, path) || UnixPath.Contains(path, other.Folder)
            )
                is { } overlap
            ? throw new NodeOperationException(
                $"{path} overlaps with {overlap.Folder} of shared volume {overlap.Name}. Choose another folder."
            )
            : path;
    }
}
