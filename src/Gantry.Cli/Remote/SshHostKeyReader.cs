using System.Globalization;
using Gantry.Cli.Output;
using Gantry.Model.Sources;

namespace Gantry.Cli.Remote;

/// <summary>Reads the SSH host keys of a machine with ssh-keyscan.</summary>
internal static class SshHostKeyReader
{
    private static readonly TimeSpan ScanTimeout = TimeSpan.FromSeconds(20);

    /// <summary>Returns the name and the port that the user's ssh configuration gives to a target.</summary>
    public static async Task<(string Host, string Port)> ResolveAsync(
        SshTarget target,
        SshSettings settings,
        CancellationToken ct
    )
    {
        var config = await SshProgram.RunAsync(
            "ssh",
            ["-G", .. settings.BuildArguments(target)],
            null,
            ScanTimeout,
            ct
        );
        return (
            FindConfigValue(config.Output, "hostname") ?? target.Host,
            FindConfigValue(config.Output, "port") ?? (target.Port ?? 22).ToString(CultureInfo.InvariantCulture)
        );
    }

    /// <returns>
    /// Lines of a known_hosts file without the name: the algorithm and the key. Empty if no server responds.
    /// </returns>
    public static async Task<IReadOnlyList<string>> FetchKeysAsync(
        SshTarget target,
        SshSettings settings,
        CancellationToken ct
    )
    {
        var (host, port) = await ResolveAsync(target, settings, ct);
        var scan = await SshProgram.RunAsync("ssh-keyscan", ["-T", "10", "-p", port, host], null, ScanTimeout, ct);
        return SshHostKey.ParseScan(scan.Output);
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
        var shown = await FetchKeysAsync(target, settings, ct);
        var key = shown.FirstOrDefault(k =>
            fingerprints.Any(expected => SshHostKey.ComputeFingerprint(k) == expected.TrimEnd('='))
        )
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

    private static string? FindConfigValue(string config, string key) =>
        config.Split('\n').Select(l => l.Split(' ', 2)).FirstOrDefault(w => w.Length == 2 && w[0] == key)?[1].Trim();
}
