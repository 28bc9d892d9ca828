using System.Runtime.InteropServices;
using Gantry.Cli;
using Gantry.Cli.Output;

namespace Gantry;

/// <summary>The entry point of the <c>gantry</c> binary.</summary>
internal static class Program
{
    private static async Task<int> Main(string[] args)
    {
        var environment = CliEnvironment.FromProcess();

        using var stopping = new CancellationTokenSource();
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Stop);
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop);
        return await CommandLineRunner.RunAsync(args, environment, MachineCommands.AddTo, stopping.Token);

        void Stop(PosixSignalContext signal)
        {
            // The first signal ends the command properly; a second one kills the process as usual.
            signal.Cancel = !stopping.IsCancellationRequested;
            stopping.Cancel();
        }
    }
}
