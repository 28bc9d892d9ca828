using System.ComponentModel;
using System.Diagnostics;
using System.Text;
using System.Text.Json;
using Gantry.Cli.Output;
using Gantry.Host.Files;
using Gantry.Host.Processes;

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
        var start = new ProcessStartInfo($"docker-credential-{name}", ["get"]);
        if (ProgramLocator.FindInPath(start.FileName, environment.Variable("PATH")) is { } program)
            start.FileName = program;
        try
        {
            using var input = new MemoryStream(Encoding.UTF8.GetBytes($"{server}\n"));
            var result = await ChildProcess.RunAsync(start, input, HelperTimeout, environment.Time, ct);
            if (result.IsOk)
                return (
                    JsonSerializer.Deserialize(result.Output, DockerConfigJsonContext.Default.DockerCredential),
                    null
                );

            // The helpers' protocol has no exit code for "no such login", only this text on standard output.
            return result.Output.Contains("credentials not found", StringComparison.OrdinalIgnoreCase)
                ? (null, null)
                : (null, $"docker-credential-{name} failed: {(result.Output + result.Errors).Trim()}");
        }
        catch (JsonException ex)
        {
            return (null, $"docker-credential-{name} did not return JSON: {ex.Message}");
        }
        catch (TimeoutException)
        {
            return (null, $"docker-credential-{name} did not respond within {HelperTimeout.TotalSeconds:0} s.");
        }
        catch (Exception ex) when (ex is Win32Exception or IOException)
        {
            return (null, $"Cannot run docker-credential-{name}: {ex.Message}");
        }
    }
}

/// <summary>Response of a credential helper.</summary>
internal sealed record DockerCredential(string? Username, string? Secret)
{
    public override string ToString() => "docker credential";
}
