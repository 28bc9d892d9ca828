using System.CommandLine;
using System.Diagnostics;
using System.Net;
using Gantry.Doctor;
using Gantry.Model.Api;
using Gantry.Output;
using Gantry.Worker.Docker;

namespace Gantry.Commands;

/// <summary><c>gantry doctor</c>: checks this machine and the connection to the server, and suggests fixes.</summary>
internal static class DoctorCommand
{
    public static Command Create(SharedArguments parts)
    {
        var machine = new DoctorOptions();
        var command = new Command("doctor", "Check this machine and the connection to the server, and suggest fixes");
        machine.AddTo(command);
        return command.Shows(parts, canTruncate: false).Does(parts, async (session, ct) =>
        {
            var checks = await RunAsync(session, machine, ct);
            session.View(DoctorCheckTableDefinition.Create()).Print(new ListResponse<DoctorCheck>(checks, ""));
            return checks.Any(c => c.Result == DoctorCheckResult.Fail) ? ExitCode.Error : ExitCode.Ok;
        });
    }

    private static async Task<IReadOnlyList<DoctorCheck>> RunAsync(CommandContext session, DoctorOptions machine, CancellationToken ct)
    {
        var target = machine.Read(session);
        var probe = new MachineProbe(target, session.Time);
        var folder = OperatingSystem.IsLinux() ? probe.Folder() : null;
        var way = new ServerConnectionChecks(session, folder);
        List<DoctorCheck> checks = [];

        // A computer that is only a client of a cluster needs no engine.
        if (folder is not null && (machine.IsGiven(session) || folder is { HasServer: true } or { HasNode: true } or { IsReadable: false } || !way.IsElsewhere))
            checks.AddRange(MachineChecks.Of(await probe.ReadAsync(ct), target.Engine.ToString(), session.Time.GetUtcNow()));
        checks.AddRange(await way.RunAsync(ct));
        return checks;
    }
}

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

    private readonly Option<string?> _dataDir = ServerAndWorkerOptions.Text("--data-dir", "Data directory of the server or worker (default /var/lib/gantry)", "DIR");
    private readonly Option<string?> _engine = ServerAndWorkerOptions.Text("--engine", "Docker Engine socket (default: DOCKER_HOST, then /var/run/docker.sock)", "unix://PATH");
    private readonly Option<string?> _manager = ServerAndWorkerOptions.Text("--manager", "Address of the manager to check (default: the one stored in the data directory)", "https://HOST:4000");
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

    private static Uri? ManagerOf(string? text) => text is null ? null : RunWorkerCommand.AddressOf("--manager", text);

    private static IPEndPoint? NamesOf(string text) => text == "off" ? null : ServerOptionsParser.Endpoint("--dns-listen", text);
}

internal static class DoctorCheckTableDefinition
{
    public static TableDefinition<DoctorCheck> Create() => new(
        CliJsonContext.Default.DoctorCheck,
        check => check.Name,
        check => check.Name,
        [
            new("CHECK", (check, _) => check.Name),
            new("RESULT", (check, _) => Text(check.Result).ToUpperInvariant()),
            new("DETAIL", (check, _) => check.Detail),
            new("FIX", (check, _) => check.Fix ?? ""),
        ],
        new Dictionary<string, FilterKeyDefinition<DoctorCheck>>
        {
            ["name"] = new(check => [check.Name], FilterMatchMode.Part),
            ["part"] = new(check => [check.Part == DoctorCheckComponent.Machine ? "machine" : "server"]),
            ["result"] = new(check => [Text(check.Result)]),
        });

    private static string Text(DoctorCheckResult result) => result switch
    {
        DoctorCheckResult.Pass => "pass",
        DoctorCheckResult.Warn => "warn",
        DoctorCheckResult.Fail => "fail",
        _ => throw new UnreachableException(),
    };
}
