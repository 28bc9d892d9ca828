using System.Diagnostics;

namespace Gantry.Benchmarks.Servers;

/// <summary>A temporary folder, and the programs that a benchmark runs in it for comparison.</summary>
internal sealed class ScratchFolder : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gb-scratch-");
    private readonly List<Process> _servers = [];

    public string GetPath(string name) => Path.Combine(_folder.FullName, name);

    public Task WriteAsync(string name, string text, CancellationToken ct) =>
        File.WriteAllTextAsync(GetPath(name), text, ct);

    /// <summary>Writes <c>tls.crt</c> and <c>tls.key</c> for 127.0.0.1.</summary>
    public Task CreateCertificateAsync(CancellationToken ct) =>
        RunAsync(
            "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=bench -addext subjectAltName=IP:127.0.0.1 -keyout tls.key -out tls.crt",
            ct
        );

    /// <summary>Starts a server, which is killed at the end.</summary>
    public void Start(params string[] command)
    {
        var server = Launch(command);
        _servers.Add(server);
        server.BeginOutputReadLine();
        server.BeginErrorReadLine();
    }

    /// <returns>The standard output of the shell script.</returns>
    /// <exception cref="InvalidOperationException">A command failed.</exception>
    public async Task<string> RunAsync(string script, CancellationToken ct)
    {
        using var shell = Launch(["bash", "-euo", "pipefail", "-c", script]);
        var errors = shell.StandardError.ReadToEndAsync(ct);
        var output = await shell.StandardOutput.ReadToEndAsync(ct);
        await shell.WaitForExitAsync(ct);
        return shell.ExitCode == 0 ? output : throw new InvalidOperationException($"{script}\n{output}{await errors}");
    }

    public void Dispose()
    {
        foreach (var server in _servers)
        {
            server.Kill();
            server.WaitForExit();
            server.Dispose();
        }

        _folder.Delete(recursive: true);
    }

    private Process Launch(string[] command) =>
        Process.Start(
            new ProcessStartInfo(command[0], command[1..])
            {
                WorkingDirectory = _folder.FullName,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            }
        ) ?? throw new InvalidOperationException($"{command[0]} did not start.");
}
