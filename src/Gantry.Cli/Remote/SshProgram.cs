using System.ComponentModel;
using System.Diagnostics;
using Gantry.Cli.Output;
using Gantry.Host.Processes;

namespace Gantry.Cli.Remote;

/// <summary>Runs a program of the SSH client.</summary>
internal static class SshProgram
{
    /// <param name="input">Sent to the program completely; null sends nothing.</param>
    /// <exception cref="CliException">The program is not installed.</exception>
    /// <exception cref="TimeoutException">The program timed out and was killed.</exception>
    public static async Task<ProcessResult> RunAsync(
        string program,
        IEnumerable<string> arguments,
        Stream? input,
        TimeSpan timeout,
        CancellationToken ct
    )
    {
        try
        {
            return await ChildProcess.RunAsync(
                new ProcessStartInfo(program, arguments),
                input ?? Stream.Null,
                timeout,
                TimeProvider.System,
                ct
            );
        }
        catch (Win32Exception)
        {
            throw new CliException(
                ExitCode.Error,
                $"Command {program} not found on this machine.",
                "Install the SSH client: apt-get install openssh-client (dnf install openssh-clients, apk add openssh-client)."
            );
        }
    }
}
