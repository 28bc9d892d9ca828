using System.CommandLine;
using Gantry.Cli.Commands.Cluster.Administration;
using Gantry.Cli.Output;
using Gantry.Cli.Remote;
using Gantry.Client.Routes;

namespace Gantry.Cli.Commands.Cluster.Nodes;

/// <summary><c>gantry node add</c>: adds a machine to the cluster over SSH.</summary>
internal static class NodeAddCommand
{
    public static Command Create(SharedArguments shared)
    {
        var machine = new Argument<string>("[USER@]HOST[:PORT]")
        {
            Description = RemoteInstallOptions.MachineDescription,
        };
        var name = TextOption.Create("--name", "Node name (default: hostname of the machine)", "NAME");
        var role = new Option<string?>("--role")
        {
            Description = "Role of the node: worker (default) or manager",
            HelpName = "ROLE",
            CompletionSources = { "worker", "manager" },
        };
        var labels = new Option<string[]>("--label")
        {
            Description = "Node label; can be repeated",
            HelpName = "KEY=VALUE",
        };
        var install = new RemoteInstallOptions();
        var join = TextOption.Create(
            "--join",
            "Address of the manager as seen from the new machine (default: the manager's advertised address)",
            "https://HOST:4000"
        );
        return new Command(
            "add",
            "Add a machine to the cluster over SSH: install Docker if needed, copy gantry to it, start the worker and join"
        )
            .With([machine, name, role, labels, join, .. install.All, shared.Common.DryRun, shared.Common.Quiet])
            .WithAction(shared, async (context, ct) =>
            {
                if (context.Get(role) is { } other and not ("worker" or "manager"))
                    throw CliException.CreateUsageError($"--role {other}: must be worker or manager.");
                var (target, settings) = (SshTarget.Parse(context.Get(machine)), install.ReadSshSettings(context));
                var nodeName = context.Get(name) is { } specified ? NodeOptionParser.ParseName(specified) : null;
                var manager = context.Get(join) is { } address
                    ? NodeOptionParser.ParseManagerAddress("--join", address).ToString().TrimEnd('/')
                    : null;
                var nodeLabels = RemoteInstallOptions.ParsePairs(context, labels);
                var request = await install.ReadAsync(context, ct) with
                {
                    Name = nodeName,
                    Join = manager,
                    Labels = nodeLabels,
                    IsManager = context.Get(role) == "manager",
                };
                return await AddAsync(context, target, settings, context.GetAll(install.HostKeys), request, ct);
            });
    }

    /// <param name="hostKeys">The expected fingerprints; none uses the user's known hosts.</param>
    public static async Task<int> AddAsync(
        CommandContext context,
        SshTarget target,
        SshSettings settings,
        IReadOnlyList<string> hostKeys,
        NodeAddOptions request,
        CancellationToken ct
    )
    {
        await using var connections = new SshConnections(context.Time);
        var shell = await connections.OpenAsync(target, settings, hostKeys, ct);

        // Contact the cluster first, so that nothing is changed on the machine if the cluster does not respond.
        var nodes = (await context.Api.CallAsync(NodeApi.List, ct)).Items;
        var machine = await MachineInstaller.InspectAsync(context, shell, request, ct);
        var installer = new RemoteNodeInstaller(context, machine);
        installer.Validate(nodes);
        if (await installer.RunAsync(ct) is not { } node)
            return ExitCode.Ok;
        if (context.IsQuiet)
            context.Printer.WriteLine($"{node.Id}");
        return request.IsManager ? await ManagerCommands.PromoteAsync(context, [node.Name], ct) : ExitCode.Ok;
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
)
{
    /// <summary>Whether the machine also gets the programs that a manager runs.</summary>
    public bool IsManager { get; init; }

    /// <summary>The content of its configuration file.</summary>
    public IReadOnlyDictionary<string, string> Settings { get; init; } = new Dictionary<string, string>();
}
