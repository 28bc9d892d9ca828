using System.Globalization;
using Gantry.Cli.Output;

namespace Gantry.Cli.Remote;

/// <summary>
/// Settings for running ssh. Host keys are checked as the user's own configuration says; nothing here can turn that
/// off.
/// </summary>
/// <param name="Identity">File of a private key; null uses ssh's default.</param>
/// <param name="Options">Values for ssh's <c>-o</c>.</param>
/// <param name="CanAsk">
/// True if there is a terminal on which ssh can ask for a password or about an unknown host.
/// </param>
/// <param name="KnownHosts">
/// A file with the only accepted key, under <see cref="HostAlias"/>; null uses the user's own file.
/// </param>
internal sealed record SshSettings(
    string? Identity,
    IReadOnlyList<string> Options,
    bool CanAsk,
    string? KnownHosts = null
)
{
    public const string HostAlias = "gantry-node-add";

    private static readonly string[] NotChecking = ["no", "off", "accept-new"];

    /// <summary>The socket of a connection that all runs of ssh share; null if each makes its own.</summary>
    public string? ControlPath { get; init; }

    /// <exception cref="CliException">An option would accept the machine's host key without checking it.</exception>
    public void Validate()
    {
        foreach (var option in Options)
        {
            if (option.Split(['=', ' '], 2) is not [var name, var value])
                throw CliException.CreateUsageError(
                    $"--ssh-option '{option}' is not a valid SSH option.",
                    "Use KEY=VALUE, for example ProxyJump=gate.example."
                );
            if (
                name.Trim().Equals("StrictHostKeyChecking", StringComparison.OrdinalIgnoreCase)
                && NotChecking.Contains(value.Trim().ToLowerInvariant())
            )
                throw CliException.CreateUsageError(
                    "Host key checks cannot be disabled, because a join token is sent over the SSH connection.",
                    "Set the expected key with --host-key SHA256:… (shown on the machine by ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub)."
                );
        }
    }

    public IReadOnlyList<string> BuildArguments(SshTarget target)
    {
        List<string> all =
        [
            "-T",
            "-o",
            "ClearAllForwardings=yes",
            "-o",
            "ConnectTimeout=15",
            "-o",
            "ServerAliveInterval=15",
            "-o",
            "ServerAliveCountMax=4",
            "-o",
            $"BatchMode={(CanAsk ? "no" : "yes")}",
        ];
        if (KnownHosts is not null)
        {
            all.AddRange(
                "-o",
                $"UserKnownHostsFile={KnownHosts}",
                "-o",
                "GlobalKnownHostsFile=/dev/null",
                "-o",
                $"HostKeyAlias={HostAlias}",
                "-o",
                "StrictHostKeyChecking=yes",
                "-o",
                "UpdateHostKeys=no"
            );
        }

        if (Identity is not null)
            all.AddRange("-i", Identity, "-o", "IdentitiesOnly=yes");
        foreach (var option in Options)
            all.AddRange("-o", option);

        // ssh uses the first value of an option, so the user's take precedence.
        if (ControlPath is not null)
            all.AddRange("-o", "ControlMaster=auto", "-o", $"ControlPath={ControlPath}", "-o", "ControlPersist=60");
        if (target.Port is { } port)
            all.AddRange("-p", port.ToString(CultureInfo.InvariantCulture));
        return [.. all, "--", target.Login];
    }
}
