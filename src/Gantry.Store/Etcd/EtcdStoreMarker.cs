using System.Text.Json;
using Gantry.Host.Files;

namespace Gantry.Store.Etcd;

/// <summary>The file which says that the store of a data directory is in etcd, and which store that is.</summary>
/// <param name="BackupChecksum">Identifies the backup that the store was last restored from; null if none.</param>
/// <param name="IsReplicated">Whether this is one of several managers, which elect a leader.</param>
internal sealed record EtcdStoreMarker(string ClusterId, long Epoch, string? BackupChecksum, bool IsReplicated = false)
{
    public const string FileName = "etcd.json";

    public static EtcdStoreMarker FromSnapshot(Snapshot state) =>
        new($"{state.Settings.ClusterId}", state.Revision.Epoch, state.Settings.Restore?.BackupChecksum);

    /// <returns>Null if the store is not in etcd.</returns>
    /// <exception cref="StoreOpenException">The file is damaged.</exception>
    public static EtcdStoreMarker? Read(string dataDirectory)
    {
        var path = Path.Combine(dataDirectory, FileName);
        try
        {
            return File.Exists(path)
                ? JsonSerializer.Deserialize(File.ReadAllBytes(path), EtcdJsonContext.Default.EtcdStoreMarker)
                : null;
        }
        catch (JsonException ex)
        {
            throw new StoreOpenException($"'{path}' is damaged. Move it away, and restore a backup.", ex);
        }
    }

    public void Write(string dataDirectory) =>
        DurableFile.Write(
            Path.Combine(dataDirectory, FileName),
            JsonSerializer.SerializeToUtf8Bytes(this, EtcdJsonContext.Default.EtcdStoreMarker)
        );
}
