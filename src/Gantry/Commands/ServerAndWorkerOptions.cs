using System.CommandLine;
using System.Net;
using Gantry.Cli.Commands;
using Gantry.Cli.Commands.Cluster.Nodes;
using Gantry.Cli.Output;
using Gantry.Model.Ingress;
using Gantry.Nodes.Settings;
using Gantry.Worker.Docker;
using Gantry.Worker.Ingress;
using Gantry.Worker.Provisioning;

namespace Gantry.Commands;

/// <summary>
/// Flags that server and worker share: the machine's name and address, its data folder and its engine.
/// </summary>
internal sealed class ServerAndWorkerOptions
{
    private const int DnsPort = 5300;
    private const int HttpPort = 80;
    private const int HttpsPort = 443;

    private readonly Option<string?> _dataDir = TextOption.Create(
        "--data-dir",
        "Data directory for state and keys (default /var/lib/gantry)",
        "DIR"
    );
    private readonly Option<string?> _engine = TextOption.Create(
        "--engine",
        "Docker Engine socket (default: DOCKER_HOST, then /var/run/docker.sock)",
        "unix://PATH"
    );
    private readonly Option<string?> _dns = TextOption.Create(
        "--dns-listen",
        "Listen address of the cluster DNS for processes on this machine, or 'off' (default 127.0.0.1:5300)",
        "ADDR:PORT"
    );
    private readonly Option<string?> _advertise = TextOption.Create(
        "--advertise",
        "IP address or DNS name at which other nodes can reach this machine (default: its first non-loopback address)",
        "ADDR"
    );
    private readonly Option<string?> _name = TextOption.Create("--name", "Node name (default: the hostname)", "NAME");
    private readonly Option<string?> _meshPort = TextOption.Create(
        "--mesh-port",
        "UDP port for WireGuard traffic from other nodes (default 51820)",
        "PORT"
    );

    private readonly Option<string?> _ingress = TextOption.Create(
        "--ingress-listen",
        "Listen address of the ingress for HTTP, or 'off' (default [::]:80, for IPv4 and IPv6). Only used if a service has a route",
        "ADDR:PORT"
    );
    private readonly Option<string?> _ingressTls = TextOption.Create(
        "--ingress-tls-listen",
        "Listen address of the ingress for HTTPS, or 'off' (default [::]:443)",
        "ADDR:PORT"
    );

    private readonly Option<string?> _ingressProxies = TextOption.Create(
        "--ingress-trusted-proxies",
        "IP addresses or ranges of proxies in front of the ingress whose X-Forwarded-For and X-Forwarded-Proto headers are trusted (default: none)",
        "CIDR[,CIDR]"
    );

    private readonly Option<string?> _proxyProtocol = TextOption.Create(
        "--ingress-proxy-protocol",
        "IP addresses or ranges of load balancers that begin each connection to the ingress with the PROXY protocol, version 1 or 2 (default: none)",
        "CIDR[,CIDR]"
    );

    private readonly Option<string?> _operations = TextOption.Create(
        "--node-operations",
        "Whether administrators may reboot, upgrade, provision or import from this machine: allow (default) or refuse",
        "POLICY"
    );
    private readonly Option<string?> _sharedDir = TextOption.Create(
        "--shared-dir",
        "Shared volumes on this machine must be below this directory (default: the data directory with the suffix -shared)",
        "DIR"
    );
    private readonly IngressLimitOptions _ingressLimits = new();
    private readonly LogRetentionOptions _logRetention = new();

    public IEnumerable<string> Names => All.Select(GetSettingName);

    private IEnumerable<Option<string?>> All =>
        [
            _dataDir,
            _engine,
            _dns,
            _ingress,
            _ingressTls,
            _ingressProxies,
            _proxyProtocol,
            .. _ingressLimits.All,
            _advertise,
            _name,
            _meshPort,
            _operations,
            _sharedDir,
            .. _logRetention.All,
        ];

    public static Option<string?> CreateConfigOption() =>
        TextOption.Create(
            "--config",
            $"YAML file with values for these options. Its keys are the option names without the leading dashes (default {ServerConfigFile.DefaultPath}, if it exists)",
            "FILE"
        );

    public static string GetSettingName(Option<string?> option) => option.Name.TrimStart('-');

    public void AddTo(Command command)
    {
        foreach (var option in All)
            command.Add(option);
    }

    public WorkerSettings Read(LayeredConfiguration configuration) =>
        new(
            GetDataDirectory(configuration),
            ParseEngineAddress(configuration),
            ServerOptionsParser.ParseHost(
                _advertise.Name,
                configuration.GetValue(_advertise, AdvertiseAddressDetector.Detect())
            ),
            NodeOptionParser.ParseName(configuration.GetValue(_name, Dns.GetHostName())),
            ParseListener(configuration, _dns, $"127.0.0.1:{DnsPort}"),
            ServerOptionsParser.ParsePort("--mesh-port", configuration.GetValue(_meshPort, "51820"))
        )
        {
            Provisioning = ReadProvisioning(configuration),
            LogRetention = _logRetention.Read(configuration),
            IsAdvertiseDetected = configuration.FindValue(_advertise) is null,
            Ingress = new IngressListenerSettings(
                ParseListener(configuration, _ingress, $"[::]:{HttpPort}"),
                ParseListener(configuration, _ingressTls, $"[::]:{HttpsPort}")
            )
            {
                TrustedProxies = [.. ParseRanges(configuration, _ingressProxies)],
                ProxyProtocolPeers = [.. ParseRanges(configuration, _proxyProtocol)],
                Limits = _ingressLimits.Read(configuration),
            },
        };

    /// <returns>Null for <c>off</c>.</returns>
    public static IPEndPoint? ParseListener(
        LayeredConfiguration configuration,
        Option<string?> option,
        string fallback
    ) =>
        configuration.GetValue(option, fallback) is var address && address == "off"
            ? null
            : ServerOptionsParser.ParseEndpoint(option.Name, address);

    private string GetDataDirectory(LayeredConfiguration configuration) =>
        Path.GetFullPath(configuration.GetValue(_dataDir, "/var/lib/gantry"));

    private ProvisioningSettings ReadProvisioning(LayeredConfiguration configuration) =>
        new(GetDataDirectory(configuration))
        {
            SharedDirectory = configuration.FindValue(_sharedDir) is { } folder ? Path.GetFullPath(folder) : null,
            RefusesOperations = configuration.GetValue(_operations, "allow") switch
            {
                "allow" => false,
                "refuse" => true,
                var other => throw CliException.CreateUsageError(
                    $"{_operations.Name} {other}: must be allow or refuse."
                ),
            },
        };

    private static IEnumerable<string> ParseRanges(LayeredConfiguration configuration, Option<string?> option) =>
        from word in configuration
            .GetValue(option, "")
            .Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
        select IpRangeNormalizer.Normalize(word)
            ?? throw new CliException(
                ExitCode.Usage,
                $"{option.Name} must contain IP addresses or ranges such as 192.0.2.0/24, but '{word}' is neither."
            );

    private EngineAddress ParseEngineAddress(LayeredConfiguration configuration)
    {
        try
        {
            return EngineAddress.From(configuration.FindValue(_engine), configuration.GetVariable("DOCKER_HOST"));
        }
        catch (FormatException ex)
        {
            throw new CliException(ExitCode.Usage, ex.Message);
        }
    }
}
