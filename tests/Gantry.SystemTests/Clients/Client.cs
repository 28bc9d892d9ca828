using System.Diagnostics;
using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Clients;

/// <summary>A user's shell with <c>gantry</c> on its path, its own home folder and an isolated environment.</summary>
internal sealed class Client(ServerProcess server, string home)
{
    public string Home => home;

    public Dictionary<string, string> Variables { get; } = [];

    public async Task<Said> OnPipesAsync(string line, CancellationToken ct)
    {
        var start = CreateStartInfo("/bin/sh", "-c", line);
        start.RedirectStandardInput = true;
        start.RedirectStandardOutput = true;
        start.RedirectStandardError = true;
        using var process = Process.Start(start)!;
        process.StandardInput.Close();
        var output = process.StandardOutput.ReadToEndAsync(ct);
        var errors = process.StandardError.ReadToEndAsync(ct);
        await process.WaitForExitAsync(ct);
        return new Said(process.ExitCode, (await output).TrimEnd('\n'), (await errors).TrimEnd('\n'));
    }

    public async Task<Said> OnTerminalAsync(string line, CancellationToken ct)
    {
        // A narrower terminal would wrap tables at places that depend on measured values.
        using var process = await TerminalProcess.StartAsync(CreateStartInfo("/bin/sh", "-c", line), ct, columns: 500);
        var exitCode = await process.ExitAsync(ct);
        return new Said(exitCode, Screen.Render(process.Printed), "");
    }

    /// <summary>Starts <c>gantry</c> on a terminal for interactive input.</summary>
    public Task<TerminalProcess> AtTerminalAsync(CancellationToken ct, params string[] arguments) =>
        TerminalProcess.StartAsync(CreateStartInfo(GantryBinary.Path, arguments), ct);

    private ProcessStartInfo CreateStartInfo(string program, params string[] arguments)
    {
        var start = new ProcessStartInfo(program, arguments) { WorkingDirectory = home };
        foreach (var name in start.Environment.Keys.Where(IsOfGantryOrTaste).ToList())
            start.Environment.Remove(name);
        start.Environment["PATH"] = $"{Path.GetDirectoryName(GantryBinary.Path)}:{start.Environment["PATH"]}";
        start.Environment["HOME"] = home;
        start.Environment["TERM"] = "xterm-256color";
        start.Environment["GANTRY_HOST"] = $"unix://{server.SocketPath}";
        start.Environment["GANTRY_CONFIG"] = server.ConfigPath;
        foreach (var (name, value) in Variables)
            start.Environment[name] = value;
        return start;
    }

    private static bool IsOfGantryOrTaste(string name) =>
        name.StartsWith("GANTRY_", StringComparison.Ordinal)
        || name is "NO_COLOR" or "DOCKER_CONFIG" or "COMPOSE_PROJECT_NAME" or "COMPOSE_FILE";
}
