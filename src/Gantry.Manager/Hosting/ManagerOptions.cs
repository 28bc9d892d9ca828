using Gantry.Backup.Storage;
using Gantry.Host.Restic;
using Gantry.Manager.BlobStorage;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Apps.Ingress;
using Gantry.Manager.Features.Apps.Stacks;
using Gantry.Manager.Features.Delivery.Sources;
using Gantry.Manager.Transport;
using Gantry.Model.Ids;
using Gantry.Store;

namespace Gantry.Manager.Hosting;

/// <summary>What a manager is built from. Its host owns these parts, and they may outlive it.</summary>
internal sealed record ManagerOptions
{
    public required StateStore Store { get; init; }

    public required EncryptionKeyStore Keys { get; init; }

    public required ClusterCertificateAuthority Authority { get; init; }

    public required DataKeyCipher Cipher { get; init; }

    public required AdminToken Token { get; init; }

    public required BlobStore Blobs { get; init; }

    /// <summary>Where the manager keeps its own backups.</summary>
    public required FolderBackupStorage Backups { get; init; }

    public required ResticProgram Restic { get; init; }

    public required CheckoutFolders Checkouts { get; init; }

    public required ServerRuntimeStatus Status { get; init; }

    /// <summary>Returns the addresses of all managers, as <c>https://host:port</c>.</summary>
    public required Func<IReadOnlyList<string>> ListManagers { get; init; }

    public required TimeProvider Time { get; init; }

    public IdGenerator Ids { get; init; } = IdGenerator.CreateSecure();

    public AcmeSettings Acme { get; init; } = new(AcmeSettings.LetsEncrypt);

    /// <summary>Ports that the host listens on, and that stacks therefore cannot publish.</summary>
    public IReadOnlyList<ServerListeningPort> ReservedPorts { get; init; } = [];
}
