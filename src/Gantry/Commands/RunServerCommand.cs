using System.CommandLine;
using Gantry.Cli.Commands;
using Gantry.Cli.Output;
using Gantry.Roles;

namespace Gantry.Commands;

/// <summary>
/// <c>gantry server</c>: flags override <c>GANTRY_*</c> variables, which override the configuration file. The defaults
/// suit a single machine.
/// </summary>
internal static class RunServerCommand
{
    private const int ApiPort = 4000;
    private const int UiPort = 4001;
    private const int TelemetryPort = 4002;

    public static Command Create(CliEnvironment environment)
    {
        var machineOptions = new ServerAndWorkerOptions();
        var etcd = new EtcdOptions();
        var socket = TextOption.Create(
            "--socket",
            "Path of the Unix socket for the control API (default /run/gantry/gantry.sock)",
            "PATH"
        );
        var api = TextOption.Create(
            "--api-listen",
            "Listen address of the control API, with TLS (default 0.0.0.0:4000)",
            "ADDR:PORT"
        );
        var ui = TextOption.Create(
            "--ui-listen",
            "Listen address of the web UI, with TLS, or 'off' (default 0.0.0.0:4001)",
            "ADDR:PORT"
        );
        var telemetry = TextOption.Create(
            "--telemetry-listen",
            "Listen address for health checks, metrics and API documentation (default 127.0.0.1:4002)",
            "ADDR:PORT"
        );
        var sans = TextOption.Create(
            "--tls-san",
            "Further DNS names or IP addresses by which clients and browsers reach this server, separated by commas. They are added to its certificate",
            "NAMES"
        );
        var passphrase = TextOption.Create(
            "--secrets-passphrase-file",
            "File with the passphrase that protects the secrets. The first use sets the passphrase. If you later start the server without this option, the secrets stay locked until you run 'gantry unlock'",
            "FILE"
        );
        var directory = TextOption.Create(
            "--acme-directory",
            "URL of the ACME server that issues certificates for routes with 'tls: auto' (default: Let's Encrypt; by using it, you agree to its terms of service)",
            "URL"
        );
        var email = TextOption.Create("--acme-email", "Your contact email address for the ACME server", "EMAIL");
        var roots = TextOption.Create(
            "--acme-ca",
            "PEM file with the CA that signed the ACME server's own certificate (default: the CAs that this machine trusts)",
            "FILE"
        );
        var restore = TextOption.Create(
            "--restore",
            "Restore this cluster backup before starting: a file or s3://BUCKET/KEY. An existing database is moved aside",
            "FILE"
        );
        var recoveryKey = TextOption.Create(
            "--recovery-key-file",
            "File with the recovery key for --restore (default: the key in the data directory)",
            "FILE"
        );
        var config = ServerAndWorkerOptions.CreateConfigOption();
        var command = new Command("server", "Run a Gantry server: a manager and a worker in one process")
        {
            config,
            socket,
            api,
            ui,
            telemetry,
            sans,
            passphrase,
            directory,
            email,
            roots,
            restore,
            recoveryKey,
        };
        machineOptions.AddTo(command.With(etcd.All));
        command.SetAction(
            (parseResult, ct) =>
            {
                IReadOnlyList<string> names =
                [
                    .. machineOptions.Names,
                    .. (
                        (Option<string?>[])
                            [socket, api, ui, telemetry, sans, passphrase, directory, email, roots, .. etcd.All]
                    ).Select(ServerAndWorkerOptions.GetSettingName),
                ];
                var configuration = new LayeredConfiguration(
                    parseResult,
                    environment,
                    ServerConfigFile.Read(parseResult.GetValue(config), names)
                );
                var worker = machineOptions.Read(configuration);
                var settings = new ServerSettings(
                    worker.DataDirectory,
                    ServerOptionsParser.ParseSocketPath(configuration.GetValue(socket, "/run/gantry/gantry.sock")),
                    worker.Engine,
                    ServerOptionsParser.ParseEndpoint(
                        "--api-listen",
                        configuration.GetValue(api, $"0.0.0.0:{ApiPort}")
                    ),
                    ServerOptionsParser.ParseEndpoint(
                        "--telemetry-listen",
                        configuration.GetValue(telemetry, $"127.0.0.1:{TelemetryPort}")
                    ),
                    worker.Advertise,
                    worker.Name,
                    worker.DnsListen,
                    worker.MeshPort
                )
                {
                    Acme = ServerOptionsParser.ParseAcme(
                        configuration.FindValue(directory),
                        configuration.FindValue(email),
                        configuration.FindValue(roots)
                    ),

                    // Flags only: a setting that was left in a file must not restore an old backup months later.
                    RestoreFrom = parseResult.GetValue(restore),
                    RecoveryKeyFile = parseResult.GetValue(recoveryKey),
                    Etcd = etcd.Read(configuration),
                    Ingress = worker.Ingress,
                    TlsSans =
                    [
                        .. configuration
                            .GetValue(sans, "")
                            .Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
                            .Select(n => ServerOptionsParser.ParseHost(sans.Name, n)),
                    ],
                    UiListen = ServerAndWorkerOptions.ParseListener(configuration, ui, $"0.0.0.0:{UiPort}"),
                    SecretsPassphrase = configuration.FindValue(passphrase) is { } file
                        ? ServerOptionsParser.ReadPassphrase(file)
                        : null,
                };
                return new ServerRunner(settings, environment).RunAsync(ct);
            }
        );
        return command;
    }
}
