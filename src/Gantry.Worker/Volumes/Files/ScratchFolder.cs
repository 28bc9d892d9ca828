using Gantry.Host.Restic;

namespace Gantry.Worker.Volumes.Files;

/// <summary>A new folder that only its owner can enter. Disposing it deletes it, whatever a container has put there.</summary>
internal sealed class ScratchFolder(string parent) : IDisposable
{
    // The name is random, because a restic whose worker was killed may still write to the previous one.
    public string Path { get; } =
        Directory
            .CreateDirectory(
                System.IO.Path.Combine(parent, System.IO.Path.GetRandomFileName()),
                UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute
            )
            .FullName;

    /// <summary>Where the files of a volume go.</summary>
    public string DataPath => $"{Path}/{ResticClient.DataFolder}";

    /// <summary>Deletes a file or folder with everything in it, if it exists.</summary>
    public static void Delete(string path)
    {
        if (System.IO.Path.GetDirectoryName(path) is not { } parent || !Directory.Exists(parent))
            return;
        using var folder = FolderHandle.Open(parent);
        new FolderWriter(folder).Remove(System.IO.Path.GetFileName(path));
    }

    public void Dispose() => Delete(Path);
}
