using System.Diagnostics;

namespace Gantry.Model.Threading;

/// <summary>Runs a program to its end, with an argument list and never through a shell.</summary>
public static class ChildProcess
{
    /// <summary>If the call is cancelled or times out, the program is killed with its children.</summary>
    /// <param name="input">The standard input. The program need not read all of it.</param>
    /// <exception cref="System.ComponentModel.Win32Exception">The program is missing, or cannot be started.</exception>
    /// <exception cref="TimeoutException">The program did not end in time.</exception>
    public static async Task<ProcessResult> RunAsync(
        ProcessStartInfo start,
        Stream input,
        TimeSpan timeout,
        TimeProvider time,
        CancellationToken ct
    )
    {
        start.RedirectStandardInput = start.RedirectStandardOutput = start.RedirectStandardError = true;
        using var process = Process.Start(start)!;
        try
        {
            return await TimeoutRunner.RunAsync(timeout, time, token => WaitAsync(process, input, token), ct);
        }
        catch
        {
            process.Kill(entireProcessTree: true);
            throw;
        }
    }

    private static async Task<ProcessResult> WaitAsync(Process process, Stream input, CancellationToken ct)
    {
        var output = process.StandardOutput.ReadToEndAsync(ct);
        var errors = process.StandardError.ReadToEndAsync(ct);
        try
        {
            await input.CopyToAsync(process.StandardInput.BaseStream, ct);
            process.StandardInput.Close();
        }
        catch (IOException)
        {
            // The program exited before it had read everything: its exit code and output tell why.
        }

        await process.WaitForExitAsync(ct);
        return new ProcessResult(process.ExitCode, await output, await errors);
    }
}

/// <summary>The exit code, standard output and standard error of a program.</summary>
public sealed record ProcessResult(int ExitCode, string Output, string Errors)
{
    public bool IsOk => ExitCode == 0;
}
