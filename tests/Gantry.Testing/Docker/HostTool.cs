using System.Diagnostics;

namespace Gantry.Testing.Docker;

/// <summary>Runs commands such as docker and ip on the test host.</summary>
internal static class HostTool
{
    /// <summary>The timeout for every command. A <c>docker exec</c> whose container is killed may never end.</summary>
    private static readonly TimeSpan MaxRun = TimeSpan.FromMinutes(5);

    /// <returns>The output, without the trailing newline.</returns>
    public static async Task<string> RunAsync(CancellationToken ct, params string[] command)
    {
        var (exitCode, output, errors) = await TryRunAsync(ct, command);
        return exitCode == 0
            ? output.TrimEnd()
            : throw new InvalidOperationException(
                $"'{string.Join(' ', command)}' ended with {exitCode}: {errors}{output}"
            );
    }

    public static async Task<(int ExitCode, string Output, string Errors)> TryRunAsync(
        CancellationToken ct,
        params string[] command
    )
    {
        using var process = Process.Start(
            new ProcessStartInfo(command[0], command[1..])
            {
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            }
        )!;
        using var timeoutCts = CancellationTokenSource.CreateLinkedTokenSource(ct);
        timeoutCts.CancelAfter(MaxRun);
        try
        {
            var output = process.StandardOutput.ReadToEndAsync(timeoutCts.Token);
            var errors = process.StandardError.ReadToEndAsync(timeoutCts.Token);
            await process.WaitForExitAsync(timeoutCts.Token);
            return (process.ExitCode, await output, await errors);
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            ct.ThrowIfCancellationRequested();
            throw new TimeoutException(
                $"'{string.Join(' ', command)}' did not end within {MaxRun.TotalMinutes:0} min."
            );
        }
    }
}
