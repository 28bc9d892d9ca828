using Gantry.Cli.Output;
using Gantry.Host.Processes;
using Gantry.Model.Sources;

namespace Gantry.Cli.Remote;

/// <summary>
/// Runs scripts on another machine with the system's ssh. Errors include the last lines of the machine's output.
/// </summary>
internal sealed class RemoteShell(SshTarget target, SshSettings settings)
{
    /// <summary>ssh's exit code if ssh itself failed, not the command.</summary>
    private const int SshErrorExitCode = 255;

    private const int MaxTailLines = 8;

    public SshTarget Target => target;

    /// <param name="input">Standard input of the script; sent completely.</param>
    /// <param name="advice">What to do if the script itself fails.</param>
    /// <returns>The script's output without the last line end.</returns>
    /// <exception cref="CliException">The script failed or could not be run.</exception>
    public async Task<string> RunAsync(
        RemoteScript script,
        IReadOnlyList<string> arguments,
        Stream? input,
        bool throughSudo,
        TimeSpan timeout,
        string advice,
        CancellationToken ct
    )
    {
        ProcessResult result;
        try
        {
            result = await SshProgram.RunAsync(
                "ssh",
                [.. settings.BuildArguments(target), script.BuildCommandLine(arguments, throughSudo)],
                input,
                timeout,
                ct
            );
        }
        catch (TimeoutException)
        {
            throw new CliException(
                ExitCode.Error,
                $"{target}: could not {script.Step}: timed out after {timeout.TotalMinutes:0.#} min.",
                advice
            );
        }

        // Ctrl-C reaches ssh too, which then reports that it lost its connection.
        ct.ThrowIfCancellationRequested();
        if (result.ExitCode == 0)
            return result.Output.TrimEnd();
        throw result.ExitCode == SshErrorExitCode
            ? await CreateConnectionErrorAsync(result, script, ct)
            : new CliException(
                ExitCode.Error,
                $"{target}: could not {script.Step} (exit code {result.ExitCode}).",
                advice
            )
            {
                Details = GetLastLines(result),
            };
    }

    private async Task<CliException> CreateConnectionErrorAsync(
        ProcessResult result,
        RemoteScript script,
        CancellationToken ct
    )
    {
        if (result.Errors.Contains("IDENTIFICATION HAS CHANGED", StringComparison.Ordinal))
        {
            return new CliException(
                ExitCode.Error,
                $"The host key of {target} has changed; nothing was sent.",
                $"If the machine was reinstalled, run ssh-keygen -R {target.Host} and retry. If not, someone may be intercepting the connection."
            )
            {
                Details = GetLastLines(result),
            };
        }

        if (!result.Errors.Contains("Host key verification failed", StringComparison.Ordinal))
        {
            return new CliException(
                ExitCode.Error,
                $"{target}: could not {script.Step}: SSH connection failed.",
                $"Test the connection with: ssh {target.Login} true. Set a key with --identity and other options with --ssh-option."
            )
            {
                Details = GetLastLines(result),
            };
        }

        var fingerprint = settings.KnownHosts is null
            ? SshHostKey.GetPreferredFingerprint(await SshHostKeyReader.FetchKeysAsync(target, settings, ct))
            : null;
        return new CliException(
            ExitCode.Error,
            fingerprint is null
                ? $"The host key of {target} does not match --host-key; nothing was sent."
                : $"The host key of {target} is not known on this machine; nothing was sent. Its fingerprint is {fingerprint}.",
            fingerprint is null
                ? $"Connect once manually and verify the key: ssh {target.Login} true"
                : $"To verify the fingerprint, run ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub on the machine. If it matches, retry with --host-key {fingerprint}."
        );
    }

    private static string[] GetLastLines(ProcessResult result) =>
        [
            .. $"{result.Output}\n{result.Errors}"
                .Split('\n')
                .Select(l => l.TrimEnd())
                .Where(l => l.Length > 0)
                .TakeLast(MaxTailLines),
        ];
}
