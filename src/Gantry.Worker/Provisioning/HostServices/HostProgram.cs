using System.Diagnostics;
using Gantry.Host.Processes;
using Gantry.Model.NodeOperations;
using Gantry.Worker.Networking;

namespace Gantry.Worker.Provisioning.HostServices;

/// <summary>Finds and runs the programs of the node that operations need.</summary>
internal static class HostProgram
{
    private const int MaxMessageLength = 1_000;

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    /// <summary>Whether systemd runs this machine, as sd_booted(3) checks it.</summary>
    public static bool HasSystemd => Directory.Exists("/run/systemd/system");

    /// <summary>Describes a process that does not inherit the worker's variables, which may contain a join token.</summary>
    public static ProcessStartInfo CreateStartInfo(string program, IEnumerable<string> arguments)
    {
        var start = new ProcessStartInfo(program, arguments);
        start.Environment.Clear();
        start.Environment["PATH"] = Environment.GetEnvironmentVariable("PATH");
        start.Environment["HOME"] = Environment.GetEnvironmentVariable("HOME") ?? "/root";
        return start;
    }

    /// <exception cref="NodeOperationException">The program is not installed.</exception>
    public static async Task<ProcessResult> TryRunAsync(
        ProcessStartInfo start,
        CancellationToken ct,
        string input = ""
    ) =>
        await SystemTool.TryRunAsync(start, input, Timeout, ct)
        ?? throw new NodeOperationException($"Cannot run '{start.FileName}'. Install it on the node.");

    /// <returns>Its standard output.</returns>
    /// <exception cref="NodeOperationException">The program is not installed, or failed.</exception>
    public static async Task<string> RunAsync(ProcessStartInfo start, CancellationToken ct, string input = "") =>
        await TryRunAsync(start, ct, input) is var result && result.IsOk
            ? result.Output
            : throw new NodeOperationException(
                $"'{Path.GetFileName(start.FileName)}' exited with code {result.ExitCode}: {Shorten(result.Errors)}"
            );

    /// <inheritdoc cref="RunAsync(ProcessStartInfo, CancellationToken, string)"/>
    public static Task<string> RunAsync(string[] command, CancellationToken ct, string input = "") =>
        RunAsync(CreateStartInfo(command[0], command[1..]), ct, input);

    /// <summary>Returns the end of a program's output as one line.</summary>
    public static string Shorten(string output) =>
        output.Trim().ReplaceLineEndings(" ") is var line && line.Length > MaxMessageLength
            ? $"…{line[^MaxMessageLength..]}"
            : line;
}
