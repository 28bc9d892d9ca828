using System.Globalization;
using System.Security.Cryptography;
using Gantry.Model.Networks;
using Gantry.Output;

namespace Gantry.Remote;

/// <summary>Settings for running ssh. Host keys are checked as the user's own configuration says; nothing here can turn that off.</summary>
/// <param name="Identity">File of a private key; null uses ssh's default.</param>
/// <param name="Options">Values for ssh's <c>-o</c>.</param>
/// <param name="CanAsk">True if there is a terminal on which ssh can ask for a password or about an unknown host.</param>
/// <param name="KnownHosts">A file with the only accepted key, under <see cref="HostAlias"/>; null uses the user's own file.</param>
internal sealed record SshSettings(string? Identity, IReadOnlyList<string> Options, bool CanAsk, string? KnownHosts = null)
{
    public const string HostAlias = "gantry-node-add";

    private static readonly string[] NotChecking = ["no", "off", "accept-new"];

    /// <exception cref="CliException">An option would accept the machine's host key without checking it.</exception>
    public void Refuse()
    {
        foreach (var option in Options)
        {
            if (option.Split(['=', ' '], 2) is not [var name, var value])
                throw CliException.Usage($"--ssh-option '{option}' is not a valid SSH option.", "Use KEY=VALUE, for example ProxyJump=gate.example.");
            if (name.Trim().Equals("StrictHostKeyChecking", StringComparison.OrdinalIgnoreCase) && NotChecking.Contains(value.Trim().ToLowerInvariant()))
                throw CliException.Usage("Host key checks cannot be disabled, because a join token is sent over the SSH connection.", "Set the expected key with --host-key SHA256:… (shown on the machine by ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub).");
        }
    }

    public IReadOnlyList<string> ArgumentsFor(SshTarget target)
    {
        List<string> all = ["-T", "-o", "ClearAllForwardings=yes", "-o", "ConnectTimeout=15", "-o", "ServerAliveInterval=15", "-o", "ServerAliveCountMax=4", "-o", $"BatchMode={(CanAsk ? "no" : "yes")}"];
        if (KnownHosts is not null)
        {
            all.AddRange(
                "-o", $"UserKnownHostsFile={KnownHosts}", "-o", "GlobalKnownHostsFile=/dev/null", "-o", $"HostKeyAlias={HostAlias}",
                "-o", "StrictHostKeyChecking=yes", "-o", "UpdateHostKeys=no");
        }

        if (Identity is not null)
            all.AddRange("-i", Identity, "-o", "IdentitiesOnly=yes");
        foreach (var option in Options)
            all.AddRange("-o", option);
        if (target.Port is { } port)
            all.AddRange("-p", port.ToString(CultureInfo.InvariantCulture));
        return [.. all, "--", target.Login];
    }
}

/// <summary>
/// Destination of an ssh connection, <c>[user@]host[:port]</c>; the host may be an alias from the user's ssh
/// configuration.
/// </summary>
/// <param name="Host">Without the brackets of an IPv6 address.</param>
internal sealed record SshTarget(string? User, string Host, int? Port)
{
    /// <exception cref="CliException">Not a valid target.</exception>
    public static SshTarget Parse(string text)
    {
        var at = text.LastIndexOf('@');
        var (user, rest) = at < 0 ? (null, text) : (text[..at], text[(at + 1)..]);
        var (host, port) = rest switch
        {
            ['[', ..] when rest.IndexOf(']', StringComparison.Ordinal) is > 1 and var end => (rest[1..end], rest[(end + 1)..]),
            _ when rest.Count(c => c == ':') == 1 => (rest[..rest.IndexOf(':', StringComparison.Ordinal)], rest[rest.IndexOf(':', StringComparison.Ordinal)..]),
            _ => (rest, ""),
        };
        var isPort = port is [':', .. var digits] && int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number is > 0 and < 65536;

        // ssh would treat a text that starts with a dash as an option.
        var isClean = host.Length > 0 && host[0] != '-' && user is not ("" or ['-', ..]) && !text.Any(c => char.IsWhiteSpace(c) || char.IsControl(c));
        return isClean && (port.Length == 0 || isPort)
            ? new SshTarget(user, host, isPort ? int.Parse(port[1..], CultureInfo.InvariantCulture) : null)
            : throw CliException.Usage($"'{text}' is not a valid SSH address.", "Use an address such as root@192.0.2.7, admin@host.example:2222 or root@[2001:db8::7]:22.");
    }

    /// <summary>In ssh's form, without the port, which needs <c>-p</c>.</summary>
    public string Login => User is null ? Host : $"{User}@{Host}";

    public override string ToString() => Port is null ? Login : $"{(User is null ? "" : $"{User}@")}{NetworkSubnetCalculator.JoinHostPort(Host, Port.Value)}";
}

/// <summary>Reads the SSH host keys of a machine with ssh-keyscan.</summary>
internal static class SshHostKeyReader
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    /// <returns>Lines of a known_hosts file without the name: the algorithm and the key. Empty if no server responds.</returns>
    public static async Task<IReadOnlyList<string>> ShownAsync(SshTarget target, SshSettings settings, CancellationToken ct)
    {
        // Resolves the host's name and port with the user's ssh configuration.
        var config = await ProcessResult.OfAsync("ssh", ["-G", .. settings.ArgumentsFor(target)], null, Patience, ct);
        var (host, port) = (ValueOf(config.Output, "hostname") ?? target.Host, ValueOf(config.Output, "port") ?? (target.Port ?? 22).ToString(CultureInfo.InvariantCulture));
        var scan = await ProcessResult.OfAsync("ssh-keyscan", ["-T", "10", "-p", port, host], null, Patience, ct);
        return [.. scan.Output.Split('\n').Where(l => !l.StartsWith('#')).Select(l => l.Split(' ')).Where(w => w.Length == 3).Select(w => $"{w[1]} {w[2]}")];
    }

    /// <summary>In ssh-keygen's form: <c>SHA256:…</c>.</summary>
    public static string FingerprintOf(string key) => $"SHA256:{Convert.ToBase64String(SHA256.HashData(Convert.FromBase64String(key.Split(' ')[1]))).TrimEnd('=')}";

    /// <summary>Returns the fingerprint to show to users: of the ED25519 key if there is one.</summary>
    public static string? FingerprintToTell(IReadOnlyList<string> keys) =>
        (keys.FirstOrDefault(k => k.StartsWith("ssh-ed25519 ", StringComparison.Ordinal)) ?? (keys is [var first, ..] ? first : null)) is { } key ? FingerprintOf(key) : null;

    /// <summary>Makes ssh accept only the host key with this fingerprint.</summary>
    /// <param name="folder">Folder for the known_hosts file; must exist as long as the settings are used.</param>
    /// <exception cref="CliException">The machine has no key with this fingerprint.</exception>
    public static async Task<SshSettings> AcceptAsync(SshTarget target, SshSettings settings, string fingerprint, string folder, CancellationToken ct)
    {
        var shown = await ShownAsync(target, settings, ct);
        var key = shown.FirstOrDefault(k => FingerprintOf(k) == fingerprint.TrimEnd('=')) ?? throw new CliException(
            ExitCode.Error,
            shown.Count == 0
                ? $"Cannot read the host key of {target}: no SSH server responded."
                : $"The host key of {target} does not match --host-key; nothing was sent. Its fingerprint is {string.Join(", ", shown.Select(FingerprintOf))}.",
            "Run ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub on the machine to see the correct fingerprint. If it does not match, someone may be intercepting the connection.");
        var file = Path.Combine(folder, "known_hosts");
        await File.WriteAllTextAsync(file, $"{SshSettings.HostAlias} {key}\n", ct);
        return settings with { KnownHosts = file };
    }

    private static string? ValueOf(string config, string key) =>
        config.Split('\n').Select(l => l.Split(' ', 2)).FirstOrDefault(w => w.Length == 2 && w[0] == key)?[1].Trim();
}
