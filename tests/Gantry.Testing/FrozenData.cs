using System.Runtime.CompilerServices;
using Etcdserverpb;
using Gantry.Backup.Archive;
using Google.Protobuf;

namespace Gantry.Testing;

/// <summary>What one build has written for a cluster of two nodes. See <c>tests/Fixtures/frozen/README.md</c>.</summary>
/// <param name="Build">The commit of that build, which names the folder.</param>
internal sealed record FrozenData(string Build)
{
    private const string EtcdPrefix = "/gantry";
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    public static string Root { get; } = FindRoot();

    public static IEnumerable<string> Builds =>
        new DirectoryInfo(Path.Combine(Root, "builds")).GetDirectories().Select(folder => folder.Name).Order();

    public string Folder => Path.Combine(Root, "builds", Build);

    /// <summary>The data directory of the only manager, node <c>one</c>.</summary>
    public string Manager => Path.Combine(Folder, "manager");

    /// <summary>The data directory of its worker, node <c>two</c>.</summary>
    public string Worker => Path.Combine(Folder, "worker");

    /// <summary>Has a line for each key in etcd: the key, a tab, and the value in Base64.</summary>
    public string EtcdKeys => Path.Combine(Folder, "etcd", "keys.txt");

    public string ClusterBackup => Path.Combine(Folder, "cluster.backup");

    public string RecoveryKey => Path.Combine(Manager, "keys", "recovery.key");

    public string VolumeArchive => Path.Combine(Folder, "shop_data.tar");

    public string ContextFile => Path.Combine(Folder, "config.yaml");

    /// <summary>Copies a folder with the modes that Gantry gives its files, which git does not keep.</summary>
    /// <param name="isLeftOut">Gets the relative path of a file.</param>
    public static void CopyFolder(string from, string to, Func<string, bool>? isLeftOut = null)
    {
        foreach (var file in Directory.EnumerateFiles(from, "*", SearchOption.AllDirectories))
        {
            var name = Path.GetRelativePath(from, file);
            if (isLeftOut?.Invoke(name) is true)
                continue;
            var copy = Path.Combine(to, name);
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!, OwnerOnly | UnixFileMode.UserExecute);
            File.Copy(file, copy);
            File.SetUnixFileMode(copy, OwnerOnly);
        }
    }

    /// <summary>Returns the data directory of a node after both have become managers, without the files of etcd.</summary>
    public string GetEtcdManager(string node) => Path.Combine(Folder, "etcd", node);

    public async Task<ClusterArchive> ReadClusterBackupAsync(CancellationToken ct)
    {
        await using var file = File.OpenRead(ClusterBackup);
        return await ClusterArchive.ReadAsync(file, ct);
    }

    /// <param name="prefix">Replaces the one that the keys were written with.</param>
    public IEnumerable<PutRequest> ReadEtcdKeys(string prefix = EtcdPrefix) =>
        from line in File.ReadLines(EtcdKeys)
        let fields = line.Split('\t')
        let key = prefix + fields[0][EtcdPrefix.Length..]
        select new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = ByteString.FromBase64(fields[1]) };

    private static string FindRoot([CallerFilePath] string here = "") =>
        Path.GetFullPath(Path.Combine(Path.GetDirectoryName(here)!, "..", "Fixtures", "frozen"));
}
