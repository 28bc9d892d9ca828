using System.Text;
using System.Text.Json;
using Gantry.Host.Files;
using Gantry.Model.Managers;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Nodes.Storage;

/// <summary>The folder in which one of several managers keeps its etcd member and its secrets.</summary>
internal sealed class ManagerFolder(string dataDirectory)
{
    public const string Name = "manager";

    /// <summary>etcd accepts a socket only as <c>unix://NAME:PORT</c>, and creates it in its working directory.</summary>
    public const string SocketName = "client:0";

    public const string EtcdDataName = "etcd";

    private const string MembershipFile = "membership.json";
    private const string KeysFile = "keys.json";
    private const string RevisionFile = "revision";

    public string FullPath { get; } = Path.Combine(dataDirectory, Name);

    public bool Exists => Directory.Exists(FullPath);

    public string GetPath(string name) => Path.Combine(FullPath, name);

    /// <summary>Replaces the folder with that of a new member.</summary>
    public void Create(ManagerMembership membership)
    {
        Delete();
        Directory.CreateDirectory(FullPath, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        DurableFile.Write(GetPath(MembershipFile), JsonWithoutDefaults.WriteBytes(membership));
    }

    /// <exception cref="StoreOpenException">The file is missing or damaged.</exception>
    public ManagerMembership ReadMembership() => Read<ManagerMembership>(MembershipFile);

    /// <inheritdoc cref="ReadMembership"/>
    public SharedKeyFiles ReadKeys() => Read<SharedKeyFiles>(KeysFile);

    public void SaveKeys(SharedKeyFiles keys) =>
        DurableFile.Write(GetPath(KeysFile), JsonWithoutDefaults.WriteBytes(keys));

    /// <summary>Returns the newest revision of this epoch that the manager has seen in a shared etcd; 0 if none.</summary>
    public long ReadNewestRevision(long epoch) =>
        File.Exists(GetPath(RevisionFile))
        && ClusterRevision.TryParse(File.ReadAllText(GetPath(RevisionFile)), out var revision)
        && revision.Epoch == epoch
            ? revision.Number
            : 0;

    public void SaveNewestRevision(ClusterRevision revision) =>
        DurableFile.Write(GetPath(RevisionFile), Encoding.ASCII.GetBytes($"{revision}"));

    /// <summary>Copies etcd's data into another folder. etcd must not be running.</summary>
    public void CopyEtcdDataTo(ManagerFolder target)
    {
        var data = Directory.CreateDirectory(GetPath(EtcdDataName)).FullName;
        foreach (var file in Directory.EnumerateFiles(data, "*", SearchOption.AllDirectories))
        {
            var copy = new FileInfo(target.GetPath(Path.GetRelativePath(FullPath, file)));
            copy.Directory?.Create();
            File.Copy(file, copy.FullName);
        }
    }

    /// <summary>Does nothing if the folder does not exist.</summary>
    public void MoveInto(string parent)
    {
        if (Exists)
            Directory.Move(FullPath, Path.Combine(Directory.CreateDirectory(parent).FullName, Name));
    }

    /// <inheritdoc cref="MoveInto"/>
    public void Delete()
    {
        if (Exists)
            Directory.Delete(FullPath, recursive: true);
    }

    private T Read<T>(string name)
    {
        try
        {
            return JsonWithoutDefaults.Read<T>(File.ReadAllBytes(GetPath(name)));
        }
        catch (Exception ex) when (ex is IOException or JsonException)
        {
            throw new StoreOpenException(
                $"Cannot read {GetPath(name)}: {ex.Message} Demote this node on another manager, write 'worker' into {Path.Combine(dataDirectory, "role")}, start it, and promote it again.",
                ex
            );
        }
    }
}
