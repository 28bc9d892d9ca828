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
        (Environment.GetEnvironmentVariable("PATH") ?? "")
            .Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries)
            .Prepend(PackagedFolder)
            .Prepend(LocalFolder)
            .Select(folder => Path.GetFullPath(Path.Combine(folder, name)))
            .Where(File.Exists);
}
