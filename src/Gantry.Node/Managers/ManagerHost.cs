using System.Net;
using System.Security.Cryptography;
using Gantry.Manager.BlobStorage;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Observe.Telemetry;
using Gantry.Model.Ids;
using Gantry.Nodes.Components;
using Gantry.Nodes.Http;
using Gantry.Nodes.Replication;
using Gantry.Store;
using Gantry.Wire;
using Microsoft.Extensions.Logging;

namespace Gantry.Nodes.Managers;

/// <summary>
/// What a manager keeps across terms: its keys and its listeners. Clients stay connected while the leadership or the
/// store's backend changes.
/// </summary>
internal sealed partial class ManagerHost(NodeContext node) : IAsyncDisposable
{
    private ServerListeners? _listeners;
    private ComponentGroup? _components;
    private bool _isListening;

    public EncryptionKeyStore Keys { get; } = EncryptionKeyStore.FromDataDirectory(node.DataDirectory);

    /// <summary>The first use creates the CA if the key folder has none.</summary>
    public ClusterCertificateAuthority Authority =>
        field ??= ClusterCertificateAuthority.Open(Keys, node.Time.GetUtcNow());

    public BlobStore Blobs { get; } = new(node.DataDirectory, node.Time);

    public TelemetryExporter Telemetry { get; } =
        new(node.Version, node.Settings.Name, node.Settings.OtlpEndpoint, node.Time);

    public RequestRouter Router { get; } = new(node.Time);

    public NodeAddressTracker NodeAddresses => field ??= new(Authority, node.Time);

    public ServerListeners Listeners =>
        _listeners ??= new ServerListeners(node.Settings, Router, Authority, NodeAddresses, node.Platform);

    public DateTimeOffset StartedAt { get; } = node.Time.GetUtcNow();

    /// <summary>Why the store could not be moved to etcd, until the next term has recorded it.</summary>
    public string? MigrationFailure { get; set; }

    /// <summary>Safe to repeat.</summary>
    /// <exception cref="NodeException">An address is already in use.</exception>
    public async Task ListenAsync(CancellationToken ct)
    {
        if (_isListening)
            return;
        ControlSocket.Prepare(node.Settings.SocketPath);
        Blobs.DeleteDrafts();
        await Listeners.StartAsync(ct);
        _isListening = true;
        node.Worker.ServeControl = Router.ServeControlAsync;
        _components = new ComponentGroup(
            [
                .. node.Platform.Process.CreateApiClients(),
                new QuorumLossNotifier(node, Router),
                new StoreFailureNotifier(node, Router),
            ],
            [],
            node.Time,
            node.Logs,
            node.Worker.Failures.Record
        );
        LogReady(
            node.Logs.CreateLogger<ManagerHost>(),
            node.Settings.Name,
            node.Settings.SocketPath,
            node.Settings.ApiListen
        );
        await node.CompleteStartAsync();
    }

    /// <summary>Issues the certificate of this manager's own node. A manager has the CA, so it needs no leader for that.</summary>
    public JoinResponse IssueCredentials(
        NodeId id,
        string name,
        string clusterId,
        IReadOnlyList<string> managers,
        TimeSpan lifetime
    )
    {
        var certificate = new NodeCertificateIssuer(Authority, () => lifetime, node.Time).Issue(
            node.Worker.CredentialsStore.CreateSigningRequest(),
            id
        );
        return new JoinResponse(id, name, clusterId, certificate, Authority.CertificatePem, managers)
        {
            IssuedAt = node.Time.GetUtcNow(),
        };
    }

    /// <summary>Opens the data keys. Call it before the store is written to: with wrong keys, it must stay as it is.</summary>
    /// <exception cref="StoreOpenException">The passphrase or the keys are wrong.</exception>
    public DataKeyCipher OpenCipher(Snapshot state, bool isReadOnly)
    {
        try
        {
            var passphrase = isReadOnly ? null : node.Settings.SecretsPassphrase;
            var cipher = Keys.HasPassphrase ? Keys.FindCipherByUnlockKey(Keys.UnlockKey) : Keys.FindCipher();
            if (cipher is null && Keys.HasPassphrase)
            {
                if (passphrase is null)
                    return DataKeyCipher.CreateLocked();
                cipher = Keys.FindCipher(passphrase)
                    ?? throw new CryptographicException("The passphrase in --secrets-passphrase-file is wrong.");
            }

            DecryptionCheck.ThrowIfWrongKeys(state, cipher, Keys);
            cipher ??= Keys.CreateKeys();
            if (passphrase is not null && !Keys.HasPassphrase)
                SetPassphrase(state, cipher, passphrase);
            return cipher;
        }
        catch (CryptographicException ex)
        {
            throw new StoreOpenException($"{ex.Message} Nothing was changed.", ex);
        }
    }

    private void SetPassphrase(Snapshot state, DataKeyCipher cipher, string passphrase)
    {
        if (state.Tables.Settings.Values.Any(settings => settings.SecretsOnDisk))
            throw new CryptographicException(
                "A passphrase would not protect the secrets that nodes have saved. Start without it, and run 'gantry cluster update --secrets-on-disk=false' first."
            );
        Keys.SetPassphrase(cipher, passphrase);
    }

    public async ValueTask DisposeAsync()
    {
        if (_components is not null)
            await _components.DisposeAsync();
        Router.Close();
        if (_listeners is not null)
        {
            await _listeners.StopAsync();
            await _listeners.DisposeAsync();
        }

        Telemetry.Dispose();
    }

    [LoggerMessage(
        LogLevel.Information,
        "Node {Node} started: control API on {Socket} and {Endpoint}; 'gantry ui' prints the address of the web UI, with the code for its first user"
    )]
    private static partial void LogReady(ILogger log, string node, string socket, IPEndPoint endpoint);
}
