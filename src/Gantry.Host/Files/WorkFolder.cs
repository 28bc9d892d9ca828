namespace Gantry.Host.Files;

/// <summary>A temporary folder that only this user can read. Disposing it deletes its files.</summary>
public sealed class WorkFolder(DirectoryInfo folder) : IDisposable
{
    /// <summary>Creates one among the temporary files of the system, which may be in memory.</summary>
    public WorkFolder(string purpose)
        : this(Directory.CreateTempSubdirectory($"gantry-{purpose}-")) { }

    public string FullPath => folder.FullName;

    public string GetPath(string name) => Path.Combine(FullPath, name);

    /// <summary>Writes a file that only this user can read, and creates its folder.</summary>
    /// <returns>The path of the file.</returns>
    public string Write(string name, string text)
    {
        var file = new FileInfo(GetPath(name));
        file.Directory?.Create();
        File.WriteAllText(file.FullName, text);
        if (!OperatingSystem.IsWindows())
            file.UnixFileMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        return file.FullName;
    }

    public void Dispose() => Directory.Delete(FullPath, recursive: true);
}
