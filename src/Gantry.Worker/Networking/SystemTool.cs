using System.ComponentModel;
using System.Diagnostics;
using System.Text;
using Gantry.Host.Processes;

namespace Gantry.Worker.Networking;

/// <summary>Runs a system tool, such as <c>ip</c> or <c>iptables</c>.</summary>
internal static class SystemTool
{
    // The tools normally take milliseconds. Ten seconds allows for a machine that is swapping, or another program that
    // holds the iptables lock.
    private static readonly TimeSpan CommandTimeout = TimeSpan.FromSeconds(10);

    /// <returns>Null if the tool is not installed.</returns>
    /// <exception cref="NetworkingException">The tool did not finish in time and was killed.</exception>
    public static Task<ProcessResult?> TryRunAsync(
        string tool,
        IReadOnlyList<string> arguments,
        string input,
        CancellationToken ct
    ) => TryRunAsync(new ProcessStartInfo(tool, arguments), input, CommandTimeout, ct);

    /// <inheritdoc cref="TryRunAsync(string, IReadOnlyList{string}, string, CancellationToken)"/>
    public static async Task<ProcessResult?> TryRunAsync(
        ProcessStartInfo start,
        string input,
        TimeSpan timeout,
        CancellationToken ct
    )
    {
        using var bytes = new MemoryStream(Encoding.UTF8.GetBytes(input));
        try
        {
            return await ChildProcess.RunAsync(start, bytes, timeout, TimeProvider.System, ct);
        }
        catch (Win32Exception)
        {
            return null;
        }
        catch (TimeoutException)
        {
            var command = string.Join(' ', [start.FileName, .. start.ArgumentList]);
            throw new NetworkingException($"'{command}' timed out after {timeout.TotalSeconds:0} s and was killed.");
        }
    }
}
