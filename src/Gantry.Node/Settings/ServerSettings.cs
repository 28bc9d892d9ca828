using System.Net;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Access.SingleSignOn;
using Gantry.Manager.Features.Apps.Ingress;
using Gantry.Model.Networks;
using Gantry.Model.Nodes;
using Gantry.Store.Etcd;
using Gantry.Worker.ContainerLogs;
using Gantry.Worker.Docker;
using Gantry.Worker.Ingress;
using Gantry.Worker.Provisioning;

namespace Gantry.Nodes.Settings;

/// <summary>Settings of a server, or of a worker that may become one. It opens only paths under the data directory, and the socket.</summary>
/// <param name="Advertise">Address or name at which others reach this machine.</param>
internal sealed record ServerSettings(
    string DataDirectory,
    string SocketPath,
    EngineAddress Engine,
    IPEndPoint ApiListen,
    IPEndPoint TelemetryListen,
    string Advertise,
    string Name,
    IPEndPoint? DnsListen,
    int MeshPort
)
{
    public const string StoreFile = "state.db";

    /// <summary>Null: the store is in SQLite.</summary>
    public EtcdSettings? Etcd { get; init; }

    /// <summary>
    /// The passphrase that protects the keys of secrets. If it is null and the keys need one, the secrets stay locked.
    /// </summary>
    public string? SecretsPassphrase { get; init; }

    public string StorePath => Path.Combine(DataDirectory, StoreFile);

    /// <summary>The address that workers and clients on other machines connect to.</summary>
    public string ManagerAddress => $"https://{NetworkSubnetCalculator.JoinHostPort(Advertise, ApiListen.Port)}";

    /// <summary>An additional address for the web UI. If null, the UI is served only at the API's address.</summary>
    public IPEndPoint? UiListen { get; init; }

    /// <summary>Further DNS names and IP addresses by which clients reach this server.</summary>
    public IReadOnlyList<string> TlsSans { get; init; } = [];

    /// <summary>The user's certificate for the API and the web UI; null if they use only that of the cluster CA.</summary>
    public CertificateFiles? Certificate { get; init; }

    /// <summary>The credentials for a cluster that has none yet.</summary>
    public FirstAdministrator Administrator { get; init; } = new();

    public AcmeSettings Acme { get; init; } = new(AcmeSettings.LetsEncrypt);

    public ProvisioningSettings Provisioning { get; init; } = new(DataDirectory);

    public IngressListenerSettings Ingress { get; init; } = new(null, null);

    /// <inheritdoc cref="WorkerSettings.IsAdvertiseDetected"/>
    public bool IsAdvertiseDetected { get; init; }

    /// <summary>False for a manager that runs no tasks, and needs no Docker Engine.</summary>
    public bool HasWorker { get; init; } = true;

    /// <summary>The manager to join; null to use the data directory, or to found a cluster.</summary>
    public Uri? Join { get; init; }

    public EncodedJoinToken? JoinToken { get; init; }

    public ReplicationSettings Replication { get; init; } = ReplicationSettings.Default;

    /// <summary>The address that the etcd members of other managers connect to.</summary>
    public string PeerUrl => $"https://{NetworkSubnetCalculator.JoinHostPort(Advertise, Replication.PeerListen.Port)}";

    /// <summary>Null: no files are exported for other DNS servers and proxies.</summary>
    public string? ExportDirectory { get; init; }

    /// <summary>The base URL of an OTLP receiver for HTTP. Null: metrics are only served, and nothing is traced.</summary>
    public Uri? OtlpEndpoint { get; init; }

    /// <summary>Whether each log entry is a JSON object.</summary>
    public bool LogsAsJson { get; init; }

    /// <summary>Null: no single sign-on.</summary>
    public OidcSettings? Oidc { get; init; }

    public LogRetention LogRetention { get; init; } = LogRetention.Default;

    public WorkerSettings Worker =>
        new(DataDirectory, Engine, Advertise, Name, DnsListen, MeshPort)
        {
            Ingress = Ingress,
            LogRetention = LogRetention,
            Provisioning = Provisioning,
            IsAdvertiseDetected = IsAdvertiseDetected,
        };

    /// <summary>Whether nodes connect by this name. They trust only the cluster CA.</summary>
    public bool IsAdvertised(string name) =>
        string.Equals(name, Advertise.TrimEnd('.'), StringComparison.OrdinalIgnoreCase);
}
