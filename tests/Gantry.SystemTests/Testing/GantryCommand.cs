using System.Diagnostics;
using System.Globalization;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Testing;

/// <summary>Runs the built CLI with its own home folder.</summary>
/// <param name="home">The home folder, which is also the working directory.</param>
internal sealed class GantryCommand(string home)
{
    /// <summary>
    /// Longer than anything here takes: a server that should have refused to start must not run for ever.
    /// </summary>
    private readonly Dictionary<string, string> _variables = [];

    public string this[string variable]
    {
        set => _variables[variable] = value;
    }

    /// <summary>The machine to run on, or null for the test host.</summary>
    public HostNamespace? Host { get; init; }

    /// <summary>The machine through whose network a client connects. The client keeps its own files.</summary>
    public HostNamespace? Network { get; init; }

    /// <summary>The standard input of the command.</summary>
    public string Input { get; init; } = "";

    public TimeSpan Timeout { get; init; } = TimeSpan.FromMinutes(5);

    public Task<CommandOutcome> RunAsync(CancellationToken ct, params string[] args) =>
        RunProgramAsync([GantryBinary.Path, .. args], ct);

    /// <summary>Runs a shell script that calls <c>gantry</c>. It stops at the first command that fails.</summary>
    public Task<CommandOutcome> RunScriptAsync(string script, CancellationToken ct) =>
        RunProgramAsync(
            ["bash", "-euo", "pipefail", "-c", $"gantry() {{ \"$0\" \"$@\"; }}\n{script}", GantryBinary.Path],
            ct
        );

    private async Task<CommandOutcome> RunProgramAsync(string[] command, CancellationToken ct)
    {
        using var process = Start(command);
        try
        {
            await process.StandardInput.WriteAsync(Input.AsMemory(), ct);
            process.StandardInput.Close();
            var output = process.StandardOutput.ReadToEndAsync(ct);
            var errors = process.StandardError.ReadToEndAsync(ct);
            await process.WaitForExitAsync(ct).WaitAsync(Timeout, TimeProvider.System, ct);
            return new CommandOutcome(process.ExitCode, await output, await errors);
        }
        finally
        {
            process.Kill();
        }
    }

    /// <summary>
    /// Runs a command, passes its output lines to a callback until that returns true, and then sends SIGINT.
    /// </summary>
    /// <param name="isEnough">Called for each output line.</param>
    /// <returns>The exit code.</returns>
    public async Task<int> WatchAsync(string[] args, Func<string, Task<bool>> isEnough, CancellationToken ct)
    {
        using var process = Start([GantryBinary.Path, .. args]);
        process.StandardInput.Close();
        try
        {
            while (
                await process
                    .StandardOutput.ReadLineAsync(ct)
                    .AsTask()
                    .WaitAsync(Eventually.WaitTimeout, TimeProvider.System, ct)
                    is { } line
            )
            {
                if (!await isEnough(line))
                    continue;
                await HostTool.RunAsync(ct, "kill", "-INT", process.Id.ToString(CultureInfo.InvariantCulture));
                break;
            }

            await process.WaitForExitAsync(ct).WaitAsync(Eventually.WaitTimeout, TimeProvider.System, ct);
            return process.ExitCode;
        }
        finally
        {
            process.Kill();
        }
    }

    private Process Start(string[] command)
    {
        // Tests run as a background job inherit an ignored SIGINT. env resets the signal and executes the program.
        IReadOnlyList<string> program =
        [
            .. Host?.Enter ?? Network?.EnterNetwork ?? [],
            "env",
            "--default-signal=INT",
            .. command,
        ];
        var start = new ProcessStartInfo(program[0], program.Skip(1))
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = home,
        };
        foreach (
            var name in start
                .Environment.Keys.Where(k =>
                    k.StartsWith("GANTRY_", StringComparison.Ordinal)
                    || k.StartsWith("DOCKER_", StringComparison.Ordinal)
                )
                .ToList()
        )
            start.Environment.Remove(name);
        start.Environment["HOME"] = home;
        foreach (var (name, value) in _variables)
            start.Environment[name] = value;
        return Process.Start(start) ?? throw new InvalidOperationException("gantry did not start.");
    }
}
