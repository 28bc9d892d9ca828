using System.Diagnostics;

namespace Gantry.DockerTests.Testing;

/// <summary>Runs a command of this host, for the world around the tested code: the docker and ip commands.</summary>
internal static class HostTool
{
    /// <summary>Longer than any of them takes. A <c>docker exec</c> whose container is killed may never end.</summary>
    private static readonly TimeSpan MaxRun = TimeSpan.FromMinutes(5);

    /// <returns>What it wrote, without the last line end.</returns>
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
