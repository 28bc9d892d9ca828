using System.CommandLine;
using Gantry.Cli.Output;
using Gantry.Cli.Remote;

namespace Gantry.Cli.Commands.Nodes;

/// <summary><c>gantry node add</c>: adds a machine to the cluster over SSH.</summary>
internal static class NodeAddCommand
{
    public static Command Create(SharedArguments shared)
    {
        var machine = new Argument<string>("[USER@]HOST[:PORT]")
        {
            Description =
                "SSH address of the machine, or a host in your SSH config. The user must be root or have sudo without a password",
        };
        var name = TextOption.Create("--name", "Node name (default: hostname of the machine)", "NAME");
        var role = new Option<string?>("--role")
        {
            Description = "Role of the node. Only worker is supported",
            HelpName = "ROLE",
            CompletionSources = { "worker" },
        };
        var labels = new Option<string[]>("--label")
        {
            Description = "Node label; can be repeated",
            HelpName = "KEY=VALUE",
        };
        var identity = TextOption.Create(
            "--identity",
            "File with the SSH private key (default: the keys that ssh uses)",
            "FILE"
        );
        var options = new Option<string[]>("--ssh-option")
        {
            Description = "SSH option, as for ssh -o; can be repeated",
            HelpName = "KEY=VALUE",
        };
        var hostKey = TextOption.Create(
            "--host-key",
            "Expected fingerprint of the machine's host key (default: checked with your known_hosts and SSH config)",
            "SHA256:…"
        );
        var join = TextOption.Create(
            "--join",
            "Address of the manager as seen from the new machine (default: the manager's advertised address)",
            "https://HOST:4000"
        );
        var binary = TextOption.Create(
            "--binary",
            "gantry binary to copy to the machine, for example if it has another CPU architecture (default: the binary of this command)",
            "FILE"
        );
        var noInstall = new Option<bool>("--no-install")
        {
            Description = "Do not install Docker, nft or wg; fail if they are missing",
        };
        return new Command(
            "add",
            "Add a machine to the cluster over SSH: install Docker if needed, copy gantry to it, start the worker and join"
        )
            .With(
                machine,
                name,
                role,
                labels,
                identity,
                options,
                hostKey,
                join,
                binary,
                noInstall,
                shared.Common.DryRun,
                shared.Common.Quiet
            )
            .WithAction(shared, async (context, ct) =>
            {
                if (context.Get(role) is { } other and not "worker")
                    throw CliException.CreateUsageError($"--role {other}: must be worker.");
                var target = SshTarget.Parse(context.Get(machine));
                var settings = new SshSettings(
                    context.Get(identity),
                    context.GetAll(options),
                    context.Environment.InIsTerminal
                );
                settings.Validate();
                var request = new NodeAddOptions(
                    context.Get(name) is { } specified ? NodeOptionParser.ParseName(specified) : null,
                    context.Get(join) is { } address
                        ? NodeOptionParser.ParseManagerAddress("--join", address).ToString().TrimEnd('/')
                        : null,
                    !context.Get(noInstall),
                    ParseLabels(context.GetAll(labels)),
                    await BinaryUpload.CreateAsync(context.Get(binary), ct)
                );
                return await AddAsync(context, target, settings, context.Get(hostKey), request, ct);
            });
    }

    /// <param name="hostKey">The expected fingerprint; null uses the user's known hosts.</param>
    public static async Task<int> AddAsync(
        CommandContext context,
        SshTarget target,
        SshSettings settings,
        string? hostKey,
        NodeAddOptions request,
        CancellationToken ct
    )
    {
        var folder = Directory.CreateTempSubdirectory("gantry-node-add-");
        try
        {
            if (hostKey is not null)
                settings = await SshHostKeyReader.AcceptAsync(target, settings, hostKey, folder.FullName, ct);
            return await new RemoteNodeInstaller(context, new RemoteShell(target, settings), request).RunAsync(ct);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static SortedDictionary<string, string> ParseLabels(IReadOnlyList<string> texts)
    {
        var labels = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var text in texts)
        {
            if (text.Split('=', 2) is not [{ Length: > 0 } key, var value])
                throw CliException.CreateUsageError($"Invalid label '{text}' for --label.", "Use KEY=VALUE.");
            labels[key] = value;
        }

        return labels;
    }
}

/// <summary>Options of <c>gantry node add</c>.</summary>
/// <param name="Name">The node name, or null for the machine's hostname.</param>
/// <param name="Join">
/// The manager's address as seen from that machine, or null for the manager's own advertised address.
/// </param>
/// <param name="MayInstall">False: missing software is reported instead of installed.</param>
internal sealed record NodeAddOptions(
    string? Name,
    string? Join,
    bool MayInstall,
    IReadOnlyDictionary<string, string> Labels,
    BinaryUpload Binary
);
