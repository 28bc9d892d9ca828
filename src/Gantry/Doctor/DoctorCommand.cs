using System.CommandLine;
using Gantry.Cli.Commands;
using Gantry.Cli.Output;
using Gantry.Model.Api;

namespace Gantry.Doctor;

/// <summary><c>gantry doctor</c>: checks this machine and the connection to the server, and suggests fixes.</summary>
internal static class DoctorCommand
{
    public static Command Create(SharedArguments parts)
    {
        var machine = new DoctorOptions();
        var command = new Command("doctor", "Check this machine and the connection to the server, and suggest fixes");
        machine.AddTo(command);
        return command.WithListOptions(parts, canTruncate: false).WithAction(parts, async (session, ct) =>
        {
            var checks = await RunAsync(session, machine, ct);
            session.CreateListPrinter(DoctorCheckTableDefinition.Create()).Print(new ListResponse<DoctorCheck>(checks, ""));
            return checks.Any(c => c.Result == DoctorCheckResult.Fail) ? ExitCode.Error : ExitCode.Ok;
        });
    }

    private static async Task<IReadOnlyList<DoctorCheck>> RunAsync(CommandContext session, DoctorOptions machine, CancellationToken ct)
    {
        var target = machine.Read(session);
        var probe = new MachineProbe(target, session.Time);
        var folder = OperatingSystem.IsLinux() ? probe.ProbeDataFolder() : null;
        var way = new ServerConnectionChecks(session, folder);
        List<DoctorCheck> checks = [];

        // A computer that is only a client of a cluster needs no engine.
        if (folder is not null && (machine.IsGiven(session) || folder is { HasServer: true } or { HasNode: true } or { IsReadable: false } || !way.IsElsewhere))
            checks.AddRange(MachineChecks.Evaluate(await probe.ReadAsync(ct), target.Engine.ToString(), session.Time.GetUtcNow()));
        checks.AddRange(await way.RunAsync(ct));
        return checks;
    }
}
