using System.ComponentModel;
using System.Diagnostics;

namespace Gantry.Worker.Networking;

/// <summary>Runs a system tool with an argument list, never through a shell.</summary>
internal sealed record SystemCommandResult(int ExitCode, string Output, string Errors)
{
    // The tools normally take milliseconds. Ten seconds allows for a machine that is swapping, or another program that
    // holds the iptables lock.
    private static readonly TimeSpan CommandTimeout = TimeSpan.FromSeconds(10);

    public bool IsOk => ExitCode == 0;

    /// <returns>Null if the tool is not installed.</returns>
    /// <exception cref="NetworkingException">The tool did not finish in time and was killed.</exception>
    public static Task<SystemCommandResult?> TryRunAsync(
        string tool,
        IReadOnlyList<string> arguments,
        string input,
        CancellationToken ct
    ) => TryRunAsync(new ProcessStartInfo(tool, arguments), input, CommandTimeout, ct);

    /// <inheritdoc cref="TryRunAsync(string, IReadOnlyList{string}, string, CancellationToken)"/>
    public static async Task<SystemCommandResult?> TryRunAsync(
        ProcessStartInfo start,
        string input,
        TimeSpan timeout,
        CancellationToken ct
    )
    {
        var command = string.Join(' ', [start.FileName, .. start.ArgumentList]);
        start.RedirectStandardInput = start.RedirectStandardOutput = start.RedirectStandardError = true;
        using var process = new Process();
        process.StartInfo = start;
        try
        {
            process.Start();
        }
        catch (Win32Exception)
        {
            return null;
        }

        using var timeoutCts = CancellationTokenSource.CreateLinkedTokenSource(ct);
        timeoutCts.CancelAfter(timeout);
        try
        {
            var output = process.StandardOutput.ReadToEndAsync(timeoutCts.Token);
            var errors = process.StandardError.ReadToEndAsync(timeoutCts.Token);
            await process.StandardInput.WriteAsync(input.AsMemory(), timeoutCts.Token);
            process.StandardInput.Close();
            await process.WaitForExitAsync(timeoutCts.Token);
            return new SystemCommandResult(process.ExitCode, await output, await errors);
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            ct.ThrowIfCancellationRequested();
            throw new NetworkingException($"'{command}' timed out after {timeout.TotalSeconds:0} s and was killed.");
        }
        catch (IOException ex)
        {
            throw new NetworkingException($"'{command}' exited before it read its input.", ex);
        }
    }
}
