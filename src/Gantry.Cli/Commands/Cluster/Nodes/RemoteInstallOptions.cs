using System.CommandLine;
using Gantry.Cli.Output;
using Gantry.Cli.Remote;

namespace Gantry.Cli.Commands.Cluster.Nodes;

/// <summary>The options that <c>node add</c> and <c>cluster init</c> share.</summary>
internal sealed class RemoteInstallOptions
{
    public const string MachineDescription =
        "SSH address of the machine, or a host in your SSH config. The user must be root or have sudo without a password";

    private readonly Option<string?> _identity = TextOption.Create(
        "--identity",
        "File with the SSH private key (default: the keys that ssh uses)",
        "FILE"
    );
    private readonly Option<string[]> _sshOptions = new("--ssh-option")
    {
        Description = "SSH option, as for ssh -o; can be repeated",
        HelpName = "KEY=VALUE",
    };
    private readonly Option<string?> _binary = TextOption.Create(
        "--binary",
        "gantry binary to copy to the machine, for example if it has another CPU architecture (default: the binary of this command)",
        "FILE"
    );
    private readonly Option<bool> _noInstall = new("--no-install")
    {
        Description = "Do not install Docker or other packages; fail if they are missing",
    };
    private readonly Option<string[]> _settings = new("--setting")
    {
        Description =
            "Flag of gantry server for the configuration file of a new node, without its dashes; can be repeated",
        HelpName = "KEY=VALUE",
    };

    public Option<string[]> HostKeys { get; } =
        new("--host-key")
        {
            Description =
                "Expected fingerprint of a machine's host key; can be repeated (default: checked with your known_hosts and SSH config)",
            HelpName = "SHA256:…",
        };

    public Option[] All => [_identity, _sshOptions, HostKeys, _binary, _noInstall, _settings];

    /// <exception cref="CliException">A text is not <c>KEY=VALUE</c>.</exception>
    public static SortedDictionary<string, string> ParsePairs(CommandContext context, Option<string[]> option)
    {
        var pairs = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var text in context.GetAll(option))
        {
            if (text.Split('=', 2) is not [{ Length: > 0 } key, var value])
                throw CliException.CreateUsageError(
                    $"Invalid {option.Name.TrimStart('-')} '{text}' for {option.Name}.",
                    "Use KEY=VALUE."
                );
            pairs[key] = value;
        }

        return pairs;
    }

    /// <exception cref="CliException">An option would turn off the check of host keys.</exception>
    public SshSettings ReadSshSettings(CommandContext context)
    {
        var settings = new SshSettings(
            context.Get(_identity),
            context.GetAll(_sshOptions),
            context.Environment.InIsTerminal
        );
        settings.Validate();
        return settings;
    }

    public async Task<NodeAddOptions> ReadAsync(CommandContext context, CancellationToken ct) =>
        new(
            Name: null,
            Join: null,
            !context.Get(_noInstall),
            new Dictionary<string, string>(),
            await BinaryUpload.CreateAsync(context.Get(_binary), ct)
        )
        {
            Settings = ParsePairs(context, _settings),
        };
}
