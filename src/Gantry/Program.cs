using System.Runtime.InteropServices;
using Gantry.Cli;
using Gantry.Cli.Output;
using Gantry.Hosting;
using Gantry.Worker.Upgrades;

namespace Gantry;

/// <summary>The entry point of the <c>gantry</c> binary.</summary>
internal static class Program
{
    private static async Task<int> Main(string[] args)
    {
        if (args is ["--version", ..] && UpgradeWatchdog.IsOnTrial)
        {
            if (UpgradeProtocolCheck.FindProblem(args.ElementAtOrDefault(1)) is { } problem)
            {
                await Console.Error.WriteLineAsync(problem);
                return 1;
            }

            args = ["--version"];
        }

        var environment = CliEnvironment.FromProcess();

        ProcessLifetime.ReapInheritedChildren();
        var isSignalled = false;
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Stop);
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop);
        var ct = ProcessLifetime.Stopping;
        var exitCode = args switch
        {
            [UpgradeWatchdog.Argument, var timeout, .. var arguments] => await UpgradeWatchdog.RunAsync(
                timeout,
                arguments,
                ct
            ),
            [PauseWatchdog.Argument, var socket, var timeout, .. var containers] => await PauseWatchdog.RunAsync(
                socket,
                timeout,
                containers,
                ct
            ),
            [DnsFallback.Argument, var folder, var socket, var node] => await new DnsFallback(
                folder,
                socket,
                node
            ).RunAsync(ct),
            _ => await CommandLineRunner.RunAsync(args, environment, MachineCommands.AddTo, ct),
        };
        return ProcessLifetime.Finish(exitCode);

        void Stop(PosixSignalContext signal)
        {
            // The first signal ends the command properly; a second one kills the process as usual.
            signal.Cancel = !isSignalled;
            isSignalled = true;
            ProcessLifetime.Stop();
        }
    }
}
