using System.ComponentModel;
using System.Diagnostics;
using System.IO.Enumeration;
using System.Runtime.InteropServices;
using Gantry.Host.Files;
using Gantry.Model.Threading;

namespace Gantry.Host.Processes;

/// <summary>Runs a program to its end, with an argument list and never through a shell.</summary>
public static class ChildProcess
{
    private const int LowPriority = 10;
    private const int Terminate = 15;
    private const int NoSuchFile = 2;

    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(2);
    private static readonly string[] InheritedVariables = ["PATH", "HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY"];

    /// <summary>
    /// Removes the variables that a program would inherit, which may hold credentials or change what it does. It keeps
    /// <c>PATH</c>, the proxy settings, and those in <paramref name="kept"/>, where <c>*</c> is a wildcard.
    /// </summary>
    public static void RestrictEnvironment(ProcessStartInfo start, params string[] kept)
    {
        foreach (var name in start.Environment.Keys.ToList())
        {
            if (!InheritedVariables.Concat(kept).Any(pattern => FileSystemName.MatchesSimpleExpression(pattern, name)))
                start.Environment.Remove(name);
        }
    }

    /// <summary>
    /// Starts a program. A name without a folder is looked for only in <c>PATH</c>: .NET would first try the current
    /// folder, which may be a checkout of somebody else's project.
    /// </summary>
    /// <exception cref="Win32Exception">The program is missing, or cannot be started.</exception>
    public static Process Start(ProcessStartInfo start)
    {
        if (Path.GetFileName(start.FileName) == start.FileName)
            start.FileName = ProgramLocator.FindInPath(start.FileName)
                ?? throw new Win32Exception(NoSuchFile, $"'{start.FileName}' was not found in PATH.");
        return Process.Start(start)!;
    }

    /// <summary>If the call is cancelled or times out, the program is killed with its children.</summary>
    /// <param name="input">The standard input. The program need not read all of it.</param>
    /// <exception cref="Win32Exception">The program is missing, or cannot be started.</exception>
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
        using var process = Start(start);
        try
        {
            return await TimeoutRunner.RunAsync(
                timeout,
                time,
                token => WaitAsync(process, input, process.StandardOutput.ReadToEndAsync(token), token),
                ct
            );
        }
        catch
        {
            process.Kill(entireProcessTree: true);
            throw;
        }
    }

    /// <summary>Runs a program without a time limit. If the call fails, the program gets a moment to clean up.</summary>
    /// <param name="readOutput">Reads the standard output to its end, and returns what the result shall have of it.</param>
    /// <param name="isLowPriority">Leaves processor and disk to the other programs when they need them.</param>
    /// <exception cref="Win32Exception">The program is missing, or cannot be started.</exception>
    public static async Task<ProcessResult> StreamAsync(
        ProcessStartInfo start,
        Stream input,
        Func<StreamReader, Task<string>> readOutput,
        bool isLowPriority,
        TimeProvider time,
        CancellationToken ct
    )
    {
        start.RedirectStandardInput = start.RedirectStandardOutput = start.RedirectStandardError = true;

        // On Linux, each thread has its own priority, which a child inherits. The priority for the disk follows it.
        using var process = await Task.Factory.StartNew(
            () =>
            {
                if (isLowPriority)
                    _ = Nice(LowPriority);
                return Start(start);
            },
            ct,
            TaskCreationOptions.LongRunning | TaskCreationOptions.RunContinuationsAsynchronously,
            TaskScheduler.Default
        );
        try
        {
            return await WaitAsync(process, input, readOutput(process.StandardOutput), ct);
        }
        catch when (!process.HasExited)
        {
            _ = Kill(process.Id, Terminate);
            await process
                .WaitForExitAsync(CancellationToken.None)
                .WaitAsync(StopTimeout, time, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            process.Kill();
            throw;
        }
    }

    private static async Task<ProcessResult> WaitAsync(
        Process process,
        Stream input,
        Task<string> output,
        CancellationToken ct
    )
    {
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

        var text = await output;
        await process.WaitForExitAsync(ct);
        return new ProcessResult(process.ExitCode, text, await errors);
    }

    [DllImport("libc", EntryPoint = "nice")]
    private static extern int Nice(int increment);

    [DllImport("libc", EntryPoint = "kill")]
    private static extern int Kill(int process, int signal);
}

/// <summary>The exit code, standard output and standard error of a program.</summary>
public sealed record ProcessResult(int ExitCode, string Output, string Errors)
{
    public bool IsOk => ExitCode == 0;
}
