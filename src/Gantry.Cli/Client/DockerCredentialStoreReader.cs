using System.ComponentModel;
using System.Diagnostics;
using System.Text.Json;
using Gantry.Cli.Output;

namespace Gantry.Cli.Client;

/// <summary>
/// Runs docker's credential helpers (<c>docker-credential-NAME</c>) with an argument list and standard input, never
/// through a shell.
/// </summary>
internal sealed class DockerCredentialStoreReader(string name, CliEnvironment environment)
{
    // A helper may use a keychain, which may ask the user.
    private static readonly TimeSpan HelperTimeout = TimeSpan.FromSeconds(30);

    /// <returns>Both null if the helper has no login.</returns>
    public async Task<(DockerCredential? Credential, string? Problem)> GetAsync(string server, CancellationToken ct)
    {
        if (!name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.'))
            return (null, $"'{name}' is not a valid name for a credential helper.");
        var start = new ProcessStartInfo($"docker-credential-{name}", ["get"])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        if (environment.Variable("PATH") is { } path && Find(path, start.FileName) is { } program)
            start.FileName = program;
        try
        {
            using var process = Process.Start(start) ?? throw new Win32Exception("it did not start");
            return await QueryHelperAsync(process, server, ct);
        }
        catch (Exception ex) when (ex is Win32Exception or IOException)
        {
            return (null, $"Cannot run docker-credential-{name}: {ex.Message}");
        }
    }

    private static string? Find(string path, string program) =>
        path.Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries)
            .Select(folder => Path.Combine(folder, OperatingSystem.IsWindows() ? $"{program}.exe" : program))
            .FirstOrDefault(File.Exists);

    private static async Task WriteRequestAsync(StreamWriter input, string server, CancellationToken ct)
    {
        try
        {
            await input.WriteLineAsync(server.AsMemory(), ct);
            input.Close();
        }
        catch (IOException)
        {
            // The helper exited without reading its input: its output and exit code tell why.
        }
    }

    private async Task<(DockerCredential?, string?)> QueryHelperAsync(
        Process process,
        string server,
        CancellationToken ct
    )
    {
        using var timeoutCts = new CancellationTokenSource(HelperTimeout, environment.Time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(ct, timeoutCts.Token);
        try
        {
            await WriteRequestAsync(process.StandardInput, server, linkedCts.Token);
            var said = process.StandardError.ReadToEndAsync(linkedCts.Token);
            var output = await process.StandardOutput.ReadToEndAsync(linkedCts.Token);
            await process.WaitForExitAsync(linkedCts.Token);
            if (process.ExitCode == 0)
                return (JsonSerializer.Deserialize(output, DockerConfigJsonContext.Default.DockerCredential), null);

            // The helpers' protocol has no exit code for "no such login", only this text on standard output.
            return output.Contains("credentials not found", StringComparison.OrdinalIgnoreCase)
                ? (null, null)
                : (null, $"docker-credential-{name} failed: {(output + await said).Trim()}");
        }
        catch (JsonException ex)
        {
            return (null, $"docker-credential-{name} did not return JSON: {ex.Message}");
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            process.Kill(entireProcessTree: true);
            return (null, $"docker-credential-{name} did not respond within {HelperTimeout.TotalSeconds:0} s.");
        }
    }
}

/// <summary>Response of a credential helper.</summary>
internal sealed record DockerCredential(string? Username, string? Secret)
{
    public override string ToString() => "docker credential";
}
