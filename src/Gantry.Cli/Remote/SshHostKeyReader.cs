using Gantry.Cli.Output;
using Gantry.Model.Sources;

namespace Gantry.Cli.Remote;

/// <summary>Reads the SSH host keys of a machine with ssh-keyscan.</summary>
internal static class SshHostKeyReader
{
    private static readonly TimeSpan ScanTimeout = TimeSpan.FromSeconds(20);

    /// <returns>
    /// Lines of a known_hosts file without the name: the algorithm and the key. Empty if no server responds.
    /// </returns>
    public static async Task<IReadOnlyList<string>> FetchKeysAsync(
        SshTarget target,
        SshSettings settings,
        IReadOnlyList<string> fingerprints,
        CancellationToken ct
    )
    {
        var config = await SshConfig.ReadAsync(target, settings, ct);
        return await SshHostKey.ScanAsync(fingerprints, async types =>
        {
            string[] arguments = ["-T", "10", "-t", types, "-p", config.Port, config.Host];
            return (await SshProgram.RunAsync("ssh-keyscan", arguments, null, ScanTimeout, ct)).Output;
        });
    }

    /// <summary>Makes ssh accept only the host key with one of these fingerprints.</summary>
    /// <param name="folder">Folder for the known_hosts file; must exist as long as the settings are used.</param>
    /// <exception cref="CliException">The machine has no such key.</exception>
    public static async Task<SshSettings> AcceptAsync(
        SshTarget target,
        SshSettings settings,
        IReadOnlyList<string> fingerprints,
        string folder,
        CancellationToken ct
    )
    {
        var shown = await FetchKeysAsync(target, settings, fingerprints, ct);
        var key = SshHostKey.Find(shown, fingerprints)
            ?? throw new CliException(
                ExitCode.Error,
                shown.Count == 0
                    ? $"Cannot read the host key of {target}: no SSH server responded."
                    : $"The host key of {target} does not match --host-key; nothing was sent. Its fingerprint is {string.Join(", ", shown.Select(SshHostKey.ComputeFingerprint))}.",
                "Run ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub on the machine to see the correct fingerprint. If it does not match, someone may be intercepting the connection."
            );
        var file = Path.Combine(folder, Path.GetRandomFileName());
        await File.WriteAllTextAsync(file, $"{SshSettings.HostAlias} {key}\n", ct);
        return settings with { KnownHosts = file };
    }
}
