using System.ComponentModel;
using System.Diagnostics;
using Gantry.Cli.Output;

namespace Gantry.Cli.Remote;

/// <summary>Runs a local program with an argument list, never through a shell.</summary>
internal sealed record ProcessResult(int ExitCode, string Output, string Errors)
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
        using var process = new Process();
        process.StartInfo = new ProcessStartInfo(program, arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        try
        {
            process.Start();
        }
        catch (Win32Exception)
        {
            throw new CliException(
                Cli.Output.ExitCode.Error,
                $"Command {program} not found on this machine.",
                "Install the SSH client: apt-get install openssh-client (dnf install openssh-clients, apk add openssh-client)."
            );
        }

        using var timeoutCts = new CancellationTokenSource(timeout, TimeProvider.System);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(ct, timeoutCts.Token);
        try
        {
            var output = process.StandardOutput.ReadToEndAsync(linkedCts.Token);
            var errors = process.StandardError.ReadToEndAsync(linkedCts.Token);
            await SendAsync(process.StandardInput, input, linkedCts.Token);
            await process.WaitForExitAsync(linkedCts.Token);
            return new ProcessResult(process.ExitCode, await output, await errors);
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            ct.ThrowIfCancellationRequested();
            throw new TimeoutException($"{program} timed out after {timeout.TotalSeconds:0} s.");
        }
    }

    private static async Task SendAsync(StreamWriter writer, Stream? input, CancellationToken ct)
    {
        try
        {
            if (input is not null)
                await input.CopyToAsync(writer.BaseStream, ct);
            writer.Close();
        }
        catch (IOException)
        {
            // The program exited before it had read everything: its exit code and last output tell why.
        }
    }
}
