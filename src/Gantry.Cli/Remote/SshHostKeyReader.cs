using System.Globalization;
using System.Security.Cryptography;
using Gantry.Cli.Output;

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
        CancellationToken ct
    )
    {
        // Resolves the host's name and port with the user's ssh configuration.
        var config = await SshProgram.RunAsync(
            "ssh",
            ["-G", .. settings.BuildArguments(target)],
            null,
            ScanTimeout,
            ct
        );
        var (host, port) = (
            FindConfigValue(config.Output, "hostname") ?? target.Host,
            FindConfigValue(config.Output, "port") ?? (target.Port ?? 22).ToString(CultureInfo.InvariantCulture)
        );
        var scan = await SshProgram.RunAsync("ssh-keyscan", ["-T", "10", "-p", port, host], null, ScanTimeout, ct);
        return
        [
            .. scan
                .Output.Split('\n')
                .Where(l => !l.StartsWith('#'))
                .Select(l => l.Split(' '))
                .Where(w => w.Length == 3)
                .Select(w => $"{w[1]} {w[2]}"),
        ];
    }

    /// <summary>Returns the fingerprint in ssh-keygen's form: <c>SHA256:…</c>.</summary>
    public static string ComputeFingerprint(string key) =>
        $"SHA256:{Convert.ToBase64String(SHA256.HashData(Convert.FromBase64String(key.Split(' ')[1]))).TrimEnd('=')}";

    /// <summary>Returns the fingerprint to show to users: of the ED25519 key if there is one.</summary>
    public static string? GetPreferredFingerprint(IReadOnlyList<string> keys) =>
        (
            keys.FirstOrDefault(k => k.StartsWith("ssh-ed25519 ", StringComparison.Ordinal))
            ?? (keys is [var first, ..] ? first : null)
        )
            is { } key
            ? ComputeFingerprint(key)
            : null;

    /// <summary>Makes ssh accept only the host key with this fingerprint.</summary>
    /// <param name="folder">Folder for the known_hosts file; must exist as long as the settings are used.</param>
    /// <exception cref="CliException">The machine has no key with this fingerprint.</exception>
    public static async Task<SshSettings> AcceptAsync(
        SshTarget target,
        SshSettings settings,
        string fingerprint,
        string folder,
        CancellationToken ct
    )
    {
        var shown = await FetchKeysAsync(target, settings, ct);
        var key = shown.FirstOrDefault(k => ComputeFingerprint(k) == fingerprint.TrimEnd('='))
            ?? throw new CliException(
                ExitCode.Error,
                shown.Count == 0
                    ? $"Cannot read the host key of {target}: no SSH server responded."
                    : $"The host key of {target} does not match --host-key; nothing was sent. Its fingerprint is {string.Join(", ", shown.Select(ComputeFingerprint))}.",
                "Run ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub on the machine to see the correct fingerprint. If it does not match, someone may be intercepting the connection."
            );
        var file = Path.Combine(folder, "known_hosts");
        await File.WriteAllTextAsync(file, $"{SshSettings.HostAlias} {key}\n", ct);
        return settings with { KnownHosts = file };
    }

    private static string? FindConfigValue(string config, string key) =>
        config.Split('\n').Select(l => l.Split(' ', 2)).FirstOrDefault(w => w.Length == 2 && w[0] == key)?[1].Trim();
}
