using System.CommandLine;
using Gantry.Cli.Commands;
using Gantry.Cli.Commands.Cluster.Nodes;
using Gantry.Cli.Output;
using Gantry.Model.Nodes;
using Gantry.Nodes.Settings;

namespace Gantry.Commands;

/// <summary>
/// The options of <c>gantry server</c> and <c>gantry worker</c>. A worker uses those of a manager once it is promoted.
/// </summary>
internal sealed class NodeOptions(NodeRole role)
{
    private const int ApiPort = 4000;
    private const int UiPort = 4001;
    private const int TelemetryPort = 4002;

    private readonly ServerAndWorkerOptions _machine = new();
    private readonly Option<string?> _config = ServerAndWorkerOptions.CreateConfigOption();

    private readonly Option<string?> _join = TextOption.Create(
        "--join",
        "Address of a manager; only needed for the first start, and after the manager has moved to another address",
        "https://HOST:4000"
    );

    private readonly Option<string?> _token = TextOption.Create(
        "--token",
        "Join token from 'gantry node token create'. To hide it from the process list, set GANTRY_TOKEN instead",
        "TOKEN"
    );

    private readonly Option<string?> _socket = TextOption.Create(
        "--socket",
        "Path of the Unix socket for the control API of a manager (default /run/gantry/gantry.sock). The local API of each node is at worker.sock in the same directory",
        "PATH"
    );

    private readonly Option<string?> _api = TextOption.Create(
        "--api-listen",
        "Listen address of the control API, with TLS (default 0.0.0.0:4000)",
        "ADDR:PORT"
    );

    private readonly Option<string?> _ui = TextOption.Create(
        "--ui-listen",
        "Listen address of the web UI, with TLS, or 'off' (default 0.0.0.0:4001)",
        "ADDR:PORT"
    );

    private readonly Option<string?> _telemetry = TextOption.Create(
        "--telemetry-listen",
        "Listen address for health checks, metrics and API documentation (default 127.0.0.1:4002)",
        "ADDR:PORT"
    );

    private readonly Option<string?> _sans = TextOption.Create(
        "--tls-san",
        "Further DNS names or IP addresses by which clients and browsers reach this server, separated by commas. They are added to its certificate",
        "NAMES"
    );

    private readonly Option<string?> _passphrase = TextOption.Create(
        "--secrets-passphrase-file",
        "File with the passphrase that protects the secrets. The first use sets the passphrase. If you later start the server without this option, the secrets stay locked until you run 'gantry unlock'",
        "FILE"
    );

    private readonly Option<string?> _directory = TextOption.Create(
        "--acme-directory",
        "URL of the ACME server that issues certificates for routes with 'tls: auto' (default: Let's Encrypt; by using it, you agree to its terms of service)",
        "URL"
    );

    private readonly Option<string?> _email = TextOption.Create(
        "--acme-email",
        "Your contact email address for the ACME server",
        "EMAIL"
    );

    private readonly Option<string?> _roots = TextOption.Create(
        "--acme-ca",
        "PEM file with the CA that signed the ACME server's own certificate (default: the CAs that this machine trusts)",
        "FILE"
    );

    private readonly Option<string?> _peer = TextOption.Create(
        "--peer-listen",
        "Listen address for replication between several managers, with TLS (default 0.0.0.0:4003)",
        "ADDR:PORT"
    );

    private readonly Option<string?> _etcdBinary = TextOption.Create(
        "--etcd-binary",
        "The etcd 3.5 that several managers run (default: the one in Gantry's package, in PATH, or on the leader)",
        "FILE"
    );

    private readonly Option<string?> _electionTimeout = TextOption.Create(
        "--election-timeout",
        "How long the leader of several managers may be silent, 250ms to 5s. Set it on the first manager, before you promote nodes (default 500ms)",
        "DURATION"
    );

    private readonly Option<string?> _export = TextOption.Create(
        "--export-dir",
        "Keep the files 'hosts' (for CoreDNS or dnsmasq) and 'Caddyfile' in this directory up to date with the ready tasks",
        "DIR"
    );

    private readonly Option<string?> _otlp = TextOption.Create(
        "--otlp-endpoint",
        "Send metrics and the traces of changes to this receiver of OTLP over HTTP, for example http://127.0.0.1:4318",
        "URL"
    );

    private readonly Option<string?> _logFormat = TextOption.Create(
        "--log-format",
        "Format of the log: text (default) or json",
        "FORMAT"
    );

    private readonly EtcdOptions _etcd = new();
    private readonly AccessOptions _access = new();
    private readonly OidcOptions _oidc = new();

    private Option<string?>[] ManagerOptions =>
        [
            _socket,
            _api,
            _ui,
            _telemetry,
            _otlp,
            _sans,
            .. _access.ForTls,
            _passphrase,
            _directory,
            _email,
            _roots,
            _export,
            _peer,
            _etcdBinary,
            _electionTimeout,
            .. _etcd.All,
            .. _oidc.All,
            .. role == NodeRole.Manager ? _access.ForAdministrator : [],
        ];

    public void AddTo(Command command)
    {
        _machine.AddTo(command.With(_config, _join, _token, _logFormat));
        foreach (var option in ManagerOptions)
        {
            if (role == NodeRole.Worker && option != _socket)
                option.Description += ". Used after 'gantry node promote'";
            command.Add(option);
        }
    }

    /// <summary>The keys that the configuration file may have.</summary>
    public List<string> GetSettingNames() =>
        [
            .. _machine.Names,
            .. ManagerOptions.Concat([_join, _token, _logFormat]).Select(ServerAndWorkerOptions.GetSettingName),
        ];

    public LayeredConfiguration ReadConfiguration(ParseResult parseResult, CliEnvironment environment) =>
        new(parseResult, environment, ServerConfigFile.Read(parseResult.GetValue(_config), GetSettingNames()));

    public ServerSettings Read(LayeredConfiguration configuration)
    {
        var worker = _machine.Read(configuration);
        var join = configuration.FindValue(_join) is { } manager
            ? NodeOptionParser.ParseManagerAddress("--join", manager)
            : null;
        var settings = new ServerSettings(
            worker.DataDirectory,
            ServerOptionsParser.ParseSocketPath(configuration.GetValue(_socket, "/run/gantry/gantry.sock")),
            worker.Engine,
            ServerOptionsParser.ParseEndpoint("--api-listen", configuration.GetValue(_api, $"0.0.0.0:{ApiPort}")),
            ServerOptionsParser.ParseEndpoint(
                "--telemetry-listen",
                configuration.GetValue(_telemetry, $"127.0.0.1:{TelemetryPort}")
            ),
            worker.Advertise,
            worker.Name,
            worker.DnsListen,
            worker.MeshPort
        )
        {
            Acme = ServerOptionsParser.ParseAcme(
                configuration.FindValue(_directory),
                configuration.FindValue(_email),
                configuration.FindValue(_roots)
            ),
            IsAdvertiseDetected = worker.IsAdvertiseDetected,
            Replication = ReadReplication(configuration),
            Etcd = _etcd.Read(configuration),
            ExportDirectory = configuration.FindValue(_export),
            OtlpEndpoint = ServerOptionsParser.ParseBaseUrl(_otlp.Name, configuration.FindValue(_otlp)),
            LogsAsJson = ServerOptionsParser.IsJsonLogFormat(configuration.GetValue(_logFormat, "text")),
            Oidc = _oidc.Read(configuration),
            Join = join,

            // GANTRY_TOKEN is also the API token of the command line, which a server may inherit.
            JoinToken = join is null && role == NodeRole.Manager ? null : ParseToken(configuration.FindValue(_token)),
            Ingress = worker.Ingress,
            LogRetention = worker.LogRetention,
            Provisioning = worker.Provisioning,
            TlsSans =
            [
                .. configuration
                    .GetValue(_sans, "")
                    .Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
                    .Select(n => ServerOptionsParser.ParseHost(_sans.Name, n)),
            ],
            UiListen = ServerAndWorkerOptions.ParseListener(configuration, _ui, $"0.0.0.0:{UiPort}"),
            SecretsPassphrase = configuration.FindValue(_passphrase) is { } file
                ? ServerOptionsParser.ReadFirstLine(_passphrase.Name, file)
                : null,
            Administrator = role == NodeRole.Manager ? _access.ReadAdministrator(configuration) : new(),
        };
        return _access.AddCertificate(configuration, settings);
    }

    private ReplicationSettings ReadReplication(LayeredConfiguration configuration)
    {
        var defaults = ReplicationSettings.Default;
        var timeout = configuration.FindValue(_electionTimeout) is { } text
            ? TimeOptionParser.Parse(_electionTimeout.Name, text)
            : defaults.ElectionTimeout;
        if (timeout.TotalMilliseconds is < 250 or > 5_000)
            throw CliException.CreateUsageError($"{_electionTimeout.Name} must be from 250ms to 5s.");
        return new ReplicationSettings(
            ServerOptionsParser.ParseEndpoint(_peer.Name, configuration.GetValue(_peer, $"{defaults.PeerListen}")),
            configuration.FindValue(_etcdBinary) is { } binary ? Path.GetFullPath(binary) : null,
            timeout
        );
    }

    // Do not print the token: messages end up in logs.
    private static EncodedJoinToken? ParseToken(string? text)
    {
        if (text is null)
            return null;
        return EncodedJoinToken.TryParse(text.Trim(), out var token)
            ? token
            : throw CliException.CreateUsageError(
                "The join token is invalid or incomplete.",
                "Join tokens start with gantry-join-1-. Create one on a manager: gantry node token create"
            );
    }
}
