using Gantry.Backup.Storage;
using Gantry.Host.Restic;
using Gantry.Manager.BlobStorage;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Delivery.Sources;
using Gantry.Manager.Hosting;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Store;

namespace Gantry.UnitTests.Manager;

/// <summary>The options of a manager that runs without a node around it.</summary>
internal static class TestManagerOptions
{
    public static ManagerOptions Create(
        StateStore store,
        string folder,
        Func<IReadOnlyList<string>> managers,
        TimeProvider time
    )
    {
        var keys = EncryptionKeyStore.FromDataDirectory(folder);
        var node = store.Current.Nodes.FirstOrDefault()?.Id;
        return new ManagerOptions
        {
            Store = store,
            Keys = keys,
            Authority = ClusterCertificateAuthority.Open(keys, time.GetUtcNow()),
            Cipher = new DataKeyCipher(new byte[32]),
            Token = AdminToken.Open(keys),
            Blobs = new BlobStore(folder, time),
            Backups = FolderBackupStorage.FromDataDirectory(folder),
            Restic = new ResticProgram(folder, time),
            Checkouts = new CheckoutFolders(folder),
            Status = new ServerRuntimeStatus(
                "1.2.3",
                "memory",
                time.GetUtcNow(),
                () => node,
                _ => Task.FromResult<IReadOnlyList<ServerSelfCheckResult>>([new("engine", null)])
            ),
            ListManagers = managers,
            Time = time,
        };
    }
}
