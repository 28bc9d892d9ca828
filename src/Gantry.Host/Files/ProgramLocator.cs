namespace Gantry.Host.Files;

/// <summary>Finds the other programs that Gantry runs, such as etcd, restic, git, sops and lego.</summary>
public static class ProgramLocator
{
    /// <summary>Where <c>install.sh</c> and <c>gantry cluster init</c> put them.</summary>
    public const string LocalFolder = "/usr/local/lib/gantry";

    /// <summary>Where Gantry's package and image have them.</summary>
    private const string PackagedFolder = "/usr/lib/gantry";

    /// <returns>Null if this machine lacks the program.</returns>
    public static string? Find(string name) => FindAll(name).FirstOrDefault();

    /// <summary>Lists the files of this name in Gantry's folders, and then in <c>PATH</c>.</summary>
    public static IEnumerable<string> FindAll(string name) =>
        SplitPath(path: null)
            .Prepend(PackagedFolder)
            .Prepend(LocalFolder)
            .Select(folder => Path.GetFullPath(Path.Combine(folder, name)))
            .Where(File.Exists);

    /// <summary>Finds a program as a shell does.</summary>
    /// <param name="path">Null for the <c>PATH</c> of this process.</param>
    /// <returns>The absolute path; null if no folder has such a program.</returns>
    public static string? FindInPath(string name, string? path = null) =>
        SplitPath(path)
            .Select(folder =>
                Path.GetFullPath(Path.Combine(folder, OperatingSystem.IsWindows() ? $"{name}.exe" : name))
            )
            .FirstOrDefault(IsExecutable);

    private static string[] SplitPath(string? path) =>
        (path ?? Environment.GetEnvironmentVariable("PATH") ?? "").Split(
            Path.PathSeparator,
            StringSplitOptions.RemoveEmptyEntries
        );

    private static bool IsExecutable(string file) =>
        File.Exists(file)
        && (OperatingSystem.IsWindows() || File.GetUnixFileMode(file).HasFlag(UnixFileMode.UserExecute));
}
