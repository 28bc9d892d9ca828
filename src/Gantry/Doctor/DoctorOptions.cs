using System.CommandLine;
using System.Net;
using Gantry.Cli.Commands;
using Gantry.Cli.Commands.Nodes;
using Gantry.Cli.Output;
using Gantry.Commands;
using Gantry.Worker.Docker;

namespace Gantry.Doctor;

/// <summary>
/// Options of <c>gantry doctor</c>. It reads flags, <c>GANTRY_*</c> and the configuration file as a server or worker on
/// this machine does.
/// </summary>
internal sealed class DoctorOptions
{
    // All settings that a server's or worker's file may have; doctor ignores most of them.
    private static readonly string[] FileNames =
        ["data-dir", "engine", "dns-listen", "advertise", "name", "socket", "api-listen", "ui-listen", "telemetry-listen", "tls-san", "join", "token", "mesh-port",
            "ingress-listen", "ingress-tls-listen", "ingress-trusted-proxies", "ingress-max-header-bytes", "ingress-header-timeout", "ingress-keepalive-timeout",
            "acme-directory", "acme-email", "acme-ca", "secrets-passphrase-file"];

    private readonly Option<string?> _dataDir = TextOption.Create("--data-dir", "Data directory of the server or worker (default /var/lib/gantry)", "DIR");
    private readonly Option<string?> _engine = TextOption.Create("--engine", "Docker Engine socket (default: DOCKER_HOST, then /var/run/docker.sock)", "unix://PATH");
    private readonly Option<string?> _manager = TextOption.Create("--manager", "Address of the manager to check (default: the one stored in the data directory)", "https://HOST:4000");
    private readonly Option<string?> _config = ServerAndWorkerOptions.Config();

    public void AddTo(Command command) => command.With(_dataDir, _engine, _manager, _config);

    public bool IsGiven(CommandContext session) => ((Option<string?>[])[_dataDir, _engine, _manager, _config]).Any(session.IsGiven);

    public MachineProbeSettings Read(CommandContext session)
    {
        var file = ServerConfigFile.Read(session.Get(_config), FileNames);
        return new MachineProbeSettings(
            Path.GetFullPath(Value(session.Get(_dataDir), "data-dir", "/var/lib/gantry")),
            EngineOf(session, Value(session.Get(_engine), "engine", "")),
            ManagerOf(session.Get(_manager)),
            ServerOptionsParser.Endpoint("--api-listen", Value(null, "api-listen", "0.0.0.0:4000")),
            ServerOptionsParser.Endpoint("--telemetry-listen", Value(null, "telemetry-listen", "127.0.0.1:4002")),
            NamesOf(Value(null, "dns-listen", "127.0.0.1:5300")));

        string Value(string? typed, string name, string otherwise) =>
            typed ?? session.Environment.Variable($"GANTRY_{name.ToUpperInvariant().Replace('-', '_')}") ?? file.GetValueOrDefault(name) ?? otherwise;
    }

    private static EngineAddress EngineOf(CommandContext session, string text)
    {
        try
        {
            return EngineAddress.From(text, session.Environment.Variable("DOCKER_HOST"));
        }
        catch (FormatException wrong)
        {
            throw CliException.Usage(wrong.Message);
        }
    }

    private static Uri? ManagerOf(string? text) => text is null ? null : NodeOptionParser.ParseManagerAddress("--manager", text);

    private static IPEndPoint? NamesOf(string text) => text == "off" ? null : ServerOptionsParser.Endpoint("--dns-listen", text);
}
