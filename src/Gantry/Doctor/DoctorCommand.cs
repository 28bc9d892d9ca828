using System.CommandLine;
using Gantry.Cli.Commands;
using Gantry.Cli.Output;
using Gantry.Model.Api;

namespace Gantry.Doctor;

/// <summary><c>gantry doctor</c>: checks this machine and the connection to the server, and suggests fixes.</summary>
internal static class DoctorCommand
{
    public static Command Create(SharedArguments shared)
    {
        var machineOptions = new DoctorOptions();
        var command = new Command("doctor", "Check this machine and the connection to the server, and suggest fixes");
        machineOptions.AddTo(command);
        return command
            .WithListOptions(shared, canTruncate: false)
            .WithAction(shared, async (context, ct) =>
            {
                var checks = await RunAsync(context, machineOptions, ct);
                var printer = context.CreateListPrinter(DoctorCheckTableDefinition.Create());
                printer.Print(new ListResponse<DoctorCheck>(checks, ""));
                return checks.Any(check => check.Result == DoctorCheckResult.Fail && printer.IsVisible(check))
                    ? ExitCode.Error
                    : ExitCode.Ok;
            });
    }

    private static async Task<IReadOnlyList<DoctorCheck>> RunAsync(
        CommandContext context,
        DoctorOptions machineOptions,
        CancellationToken ct
    )
    {
        var target = machineOptions.Read(context);
        var probe = new MachineProbe(target, context.Time);
        var folder = OperatingSystem.IsLinux() ? probe.ProbeDataFolder() : null;
        var connectionChecks = new ServerConnectionChecks(context, folder);
        List<DoctorCheck> checks = [];

        // A computer that is only a client of a cluster needs no engine.
        if (
            folder is not null
            && (
                machineOptions.IsGiven(context)
                || folder is { HasServer: true } or { HasNode: true } or { IsReadable: false }
                || !connectionChecks.IsElsewhere
            )
        )
            checks.AddRange(
                MachineChecks.Evaluate(await probe.ReadAsync(ct), target.Engine.ToString(), context.Time.GetUtcNow())
            );
        checks.AddRange(await connectionChecks.RunAsync(ct));
        return checks;
    }
}
