using System.CommandLine;
using System.Net;
using Gantry.Cli.Commands;
using Gantry.Cli.Commands.Cluster.Nodes;
using Gantry.Cli.Output;
using Gantry.Commands;
using Gantry.Model.Nodes;
using Gantry.Worker.Docker;

namespace Gantry.Doctor;

/// <summary>
/// Options of <c>gantry doctor</c>. It reads flags, <c>GANTRY_*</c> and the configuration file as a server or worker on
/// this machine does.
/// </summary>
internal sealed class DoctorOptions
{
    private readonly Option<string?> _dataDir = TextOption.Create(
        "--data-dir",
        "Data directory of the server or worker (default /var/lib/gantry)",
        "DIR"
    );
    private readonly Option<string?> _engine = TextOption.Create(
        "--engine",
        "Docker Engine socket (default: DOCKER_HOST, then /var/run/docker.sock)",
        "unix://PATH"
    );
    private readonly Option<string?> _manager = TextOption.Create(
        "--manager",
        "Address of the manager to check (default: the one stored in the data directory)",
        "https://HOST:4000"
    );
    private readonly Option<string?> _config = ServerAndWorkerOptions.CreateConfigOption();

    public void AddTo(Command command) => command.With(_dataDir, _engine, _manager, _config);

    public bool IsGiven(CommandContext context) =>
        ((Option<string?>[])[_dataDir, _engine, _manager, _config]).Any(context.IsGiven);

    public MachineProbeSettings Read(CommandContext context)
    {
        var file = ServerConfigFile.Read(context.Get(_config), new NodeOptions(NodeRole.Manager).GetSettingNames());
        return new MachineProbeSettings(
            Path.GetFullPath(ResolveValue(context.Get(_dataDir), "data-dir", "/var/lib/gantry")),
            ParseEngineAddress(context, ResolveValue(context.Get(_engine), "engine", "")),
            ParseManagerAddress(context.Get(_manager)),
            ServerOptionsParser.ParseEndpoint("--api-listen", ResolveValue(null, "api-listen", "0.0.0.0:4000")),
            ServerOptionsParser.ParseEndpoint(
                "--telemetry-listen",
                ResolveValue(null, "telemetry-listen", "127.0.0.1:4002")
            ),
            ParseDnsEndpoint(ResolveValue(null, "dns-listen", "127.0.0.1:5300"))
        );

        string ResolveValue(string? input, string name, string fallback) =>
            input
            ?? context.Environment.Variable($"GANTRY_{name.ToUpperInvariant().Replace('-', '_')}")
            ?? file.GetValueOrDefault(name)
            ?? fallback;
    }

    private static EngineAddress ParseEngineAddress(CommandContext context, string text)
    {
        try
        {
            return EngineAddress.From(text, context.Environment.Variable("DOCKER_HOST"));
        }
        catch (FormatException ex)
        {
            throw CliException.CreateUsageError(ex.Message);
        }
    }

    private static Uri? ParseManagerAddress(string? text) =>
        text is null ? null : NodeOptionParser.ParseManagerAddress("--manager", text);

    private static IPEndPoint? ParseDnsEndpoint(string text) =>
        text == "off" ? null : ServerOptionsParser.ParseEndpoint("--dns-listen", text);
}
