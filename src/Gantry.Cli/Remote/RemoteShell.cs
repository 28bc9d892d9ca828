using Gantry.Cli.Output;
using Gantry.Host.Processes;
using Gantry.Model.Sources;

namespace Gantry.Cli.Remote;

/// <summary>
/// Runs scripts on another machine with the system's ssh. Errors include the last lines of the machine's output.
/// </summary>
internal sealed class RemoteShell(SshTarget target, SshSettings settings, TimeProvider time)
{
    /// <summary>ssh's exit code if ssh itself failed, not the command.</summary>
    private const int SshErrorExitCode = 255;

    private const int MaxTailLines = 8;

    /// <summary><c>ufw limit</c> counts the attempts of the last 30 seconds, including those that it has refused.</summary>
    private static readonly TimeSpan LimitWindow = TimeSpan.FromSeconds(31);

    // A pinned key was read from the machine.
    private bool _hasAnswered = settings.KnownHosts is not null;

    public SshTarget Target => target;

    /// <param name="input">Standard input of the script; sent completely. It must be seekable.</param>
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
            result = await RunSshAsync(script.BuildCommandLine(arguments, throughSudo), input, timeout, ct);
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

    // A machine that has answered before and now lets nobody connect probably limits new connections.
    private async Task<ProcessResult> RunSshAsync(string command, Stream? input, TimeSpan timeout, CancellationToken ct)
    {
        string[] arguments = [.. settings.BuildArguments(target), command];
        var result = await SshProgram.RunAsync("ssh", arguments, input, timeout, ct);
        if (_hasAnswered && IsTurnedAway(result))
        {
            await Task.Delay(LimitWindow, time, ct);
            input?.Position = 0;
            result = await SshProgram.RunAsync("ssh", arguments, input, timeout, ct);
        }

        _hasAnswered = true;
        return result;
    }

    /// <summary>Whether the connection has failed before the login, so that the script has not begun.</summary>
    private static bool IsTurnedAway(ProcessResult result) =>
        result.ExitCode == SshErrorExitCode
        && (
            result.Errors.Contains("ssh: connect to host", StringComparison.Ordinal)
            || result.Errors.Contains("kex_exchange_identification", StringComparison.Ordinal)
        );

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
                IsTurnedAway(result)
                    ? $"Check the address and the firewall. If the machine limits SSH connections, as 'ufw limit' does, wait 30 seconds. Test the connection with: ssh {target.Login} true"
                    : $"Test the connection with: ssh {target.Login} true. Set a key with --identity and other options with --ssh-option."
            )
            {
                Details = GetLastLines(result),
            };
        }

        var fingerprint = settings.KnownHosts is null
            ? SshHostKey.GetPreferredFingerprint(await SshHostKeyReader.FetchKeysAsync(target, settings, [], ct))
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
