using System.CommandLine;
using System.Net;
using System.Net.Sockets;
using Gantry.Backup.Archive;
using Gantry.Cli.Client;
using Gantry.Cli.Commands.Access.Users;
using Gantry.Cli.Commands.Cluster.Administration;
using Gantry.Cli.Commands.Data.Volumes;
using Gantry.Cli.Output;
using Gantry.Cli.Remote;
using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Model.Api;

namespace Gantry.Cli.Commands.Cluster.Nodes;

/// <summary><c>gantry cluster init</c>: turns empty machines into a cluster over SSH. A second run does only what is left.</summary>
internal static class ClusterInitCommand
{
    private const int ManagerCount = 3;
    private const int StartSeconds = 90;

    public static Command Create(SharedArguments shared)
    {
        var targets = new Argument<string[]>("[USER@]HOST[:PORT]")
        {
            Description = RemoteInstallOptions.MachineDescription,
            Arity = ArgumentArity.OneOrMore,
        };
        var name = TextOption.Create(
            "--name",
            "Name of the context that is saved (default: the one that this cluster has, or else the first host)",
            "NAME"
        );
        var addresses = new Option<string[]>("--advertise")
        {
            Description =
                "Address at which the nodes reach a machine; repeat it for each, in their order (default: the address at which SSH arrives)",
            HelpName = "ADDRESS",
        };
        var restore = TextOption.Create(
            "--restore",
            "Bring a lost cluster back from its backups in s3://BUCKET/PREFIX, with its images and volumes, and start its stacks",
            "URL"
        );
        var keyFile = TextOption.Create(
            "--recovery-key-file",
            "File with the recovery key for --restore (default: the key that cluster init has saved on this machine)",
            "FILE"
        );
        var endpoint = VolumeBackupCommands.CreateEndpointOption();
        var install = new RemoteInstallOptions();
        return new Command(
            "init",
            "Install Docker and Gantry over SSH, and make the machines a cluster: with one manager, or three if there are three machines"
        )
            .With([
                targets,
                name,
                addresses,
                restore,
                keyFile,
                endpoint,
                .. install.All,
                shared.Common.Yes,
                shared.Common.DryRun,
            ])
            .WithAction(shared, async (context, ct) =>
            {
                var parsed = context.Get(targets).Select(SshTarget.Parse).ToList();
                var advertised = context.GetAll(addresses);
                if (advertised.Count > 0 && advertised.Count != parsed.Count)
                    throw CliException.CreateUsageError("--advertise is needed once for each machine, or not at all.");
                if (context.Get(restore) is null && (context.IsGiven(keyFile) || context.IsGiven(endpoint)))
                    throw CliException.CreateUsageError(
                        "--recovery-key-file and --endpoint-url are only used with --restore."
                    );
                var source = context.Get(restore) is { } url
                    ? await RecoverySource.FindAsync(context, url, context.Get(endpoint), context.Get(keyFile), ct)
                    : null;
                var (ssh, request) = (install.ReadSshSettings(context), await install.ReadAsync(context, ct));

                // All machines are checked before the first is changed.
                await using var connections = new SshConnections(context.Time);
                List<Machine> machines = [];
                foreach (var (index, target) in parsed.Index())
                {
                    var shell = await connections.OpenAsync(target, ssh, context.GetAll(install.HostKeys), ct);
                    var options = request with { IsManager = index < (parsed.Count < ManagerCount ? 1 : ManagerCount) };
                    var installer = await MachineInstaller.InspectAsync(context, shell, options, ct);
                    var host = (await SshConfig.ReadAsync(target, ssh, ct)).Host;
                    machines.Add(
                        new Machine(
                            host,
                            installer.WithDefaults(
                                CreateDefaults(host, advertised.ElementAtOrDefault(index), installer.Facts)
                            )
                        )
                    );
                }

                Validate(machines);

                return context.IsDryRun
                    ? await PreviewAsync(context, machines, source, ct)
                    : await InitAsync(context, machines, context.Get(name), source, ct);
            });
    }

    private static Dictionary<string, string> CreateDefaults(string host, string? advertised, RemoteMachine facts)
    {
        var defaults = new Dictionary<string, string> { ["tls-san"] = host };
        var isUsable =
            IPAddress.TryParse(facts.Address, out var own)
            && own.AddressFamily == AddressFamily.InterNetwork
            && !IPAddress.IsLoopback(own);
        if ((advertised ?? (isUsable ? facts.Address : null)) is { } address)
            defaults["advertise"] = address;
        return defaults;
    }

    private static void Validate(List<Machine> machines)
    {
        var first = machines[0].Installer;
        if (
            machines
                .GroupBy(machine => (machine.Host, machine.Installer.Target.Port))
                .FirstOrDefault(group => group.Count() > 1) is
            { } twice
        )
            throw CliException.CreateUsageError($"{twice.Key.Host} is named twice.");
        if (!first.Facts.IsFounder && machines.Find(machine => !machine.Installer.Facts.IsNew) is { } taken)
            throw new CliException(
                ExitCode.Conflict,
                $"{taken.Installer.Target} is a node of a cluster already. Nothing was changed.",
                "To extend that cluster, begin the list with its first machine, or use gantry node add."
            );
        if (
            machines.Count >= ManagerCount
            && !first.Facts.Programs.Contains("etcd")
            && ManagerProgram.Etcd.Find(first.Request.Binary) is null
        )
            throw new CliException(
                ExitCode.Error,
                "Three managers need etcd 3.5, which this machine lacks. Nothing was changed.",
                "Install Gantry with install.sh or its package, which contain it, or put etcd in PATH."
            );
    }

    private static async Task<int> PreviewAsync(
        CommandContext context,
        List<Machine> machines,
        RecoverySource? source,
        CancellationToken ct
    )
    {
        if (source is not null)
            await source.ThrowIfAliveAsync(context, machines.Select(machine => machine.ApiAddress), ct);
        foreach (var (_, installer) in machines)
        {
            PrintHeading(context, installer);
            await installer.InstallAsync(ct);
        }

        if (source is not null)
            context.Printer.WriteLine($"Would restore {source.Describe()}.");

        return ExitCode.Ok;
    }

    private static async Task<int> InitAsync(
        CommandContext context,
        List<Machine> machines,
        string? name,
        RecoverySource? source,
        CancellationToken ct
    )
    {
        var founder = machines[0].Installer;
        PrintHeading(context, founder);
        await (
            source is null
                ? founder.InstallAsync(ct)
                : source.InstallAsync(context, founder, machines.Select(machine => machine.ApiAddress), ct)
        );
        var entry = await StartServerAsync(context, machines[0], ct);

        // Saved now, so that the cluster can be examined if a later machine fails.
        name = SaveContext(context, entry with { Name = name ?? entry.Name });
        context = context.WithTarget(entry.ToTarget());
        await SaveRecoveryKeyAsync(context, founder, ct);

        var recovery = source is null ? null : new RecoveryMonitor(context);
        var lost = recovery is null ? [] : await recovery.FindLostNodesAsync(ct);
        var workers = await JoinAsync(context, machines.Skip(1), new Queue<string>(lost), ct);
        if (recovery is not null)
            await recovery.ConfirmAsync(ct);
        if (workers.Count > 0)
            await ManagerCommands.PromoteAsync(context, workers.Select(node => node.Name), ct);
        SaveContext(
            context,
            entry with
            {
                Name = name,
                Addresses = [.. machines.Where(m => m.Installer.Request.IsManager).Select(m => m.ApiAddress)],
            }
        );
        if (recovery is not null)
        {
            await CredentialCommands.WarnAboutRestoredAsync(context, ct);
            await recovery.WaitForStacksAsync(ct);
        }
        else if (founder.Facts.IsNew)
        {
            await new ProtectionPrompt(context).RunAsync(ct);
        }

        return await PrintReadyAsync(context, machines[0], name, ct);
    }

    /// <param name="lost">The nodes whose places new machines take.</param>
    /// <returns>The nodes that have yet to become managers.</returns>
    private static async Task<List<NodeItem>> JoinAsync(
        CommandContext context,
        IEnumerable<Machine> machines,
        Queue<string> lost,
        CancellationToken ct
    )
    {
        List<NodeItem> workers = [];
        foreach (var (_, installer) in machines)
        {
            PrintHeading(context, installer);
            var nodes = (await context.Api.CallAsync(NodeApi.List, ct)).Items;
            var joiner = new RemoteNodeInstaller(context, installer)
            {
                Replaces = installer.Facts.IsNew && lost.Count > 0 ? lost.Dequeue() : null,
            };
            if (!nodes.Any(known => known.Id == installer.Facts.Node))
                joiner.Validate(nodes);
            if (await joiner.RunAsync(ct) is { IsManager: false } node && installer.Request.IsManager)
                workers.Add(node);
        }

        return workers;
    }

    private static async Task SaveRecoveryKeyAsync(
        CommandContext context,
        MachineInstaller founder,
        CancellationToken ct
    )
    {
        var cluster = await context.Api.CallAsync(ClusterApi.Get, ct);
        var key = await context.Api.CallAsync(BackupApi.ExportRecoveryKey, ct);
        var file = new RecoveryKeyFolder(context.Environment).Save(cluster.Id, RecoveryKey.TryParse(key.Key)!);
        founder.PrintStep("key", $"{file} opens all backups; keep a copy of it elsewhere");
    }

    private static async Task<int> PrintReadyAsync(
        CommandContext context,
        Machine founder,
        string name,
        CancellationToken ct
    )
    {
        var access = await context.Api.CallAsync(LoginApi.GetWebUiAccess, ct);
        var page = new UriBuilder(access.Address)
        {
            Host = founder.Host,
            Fragment = access.Code is null ? "" : $"code={access.Code}",
        };
        context.Printer.WriteLine($"The cluster is ready, and {name} is the current context. Web UI: {page.Uri}");
        return ExitCode.Ok;
    }

    /// <returns>The current CA, and a credential of the administrator: the saved one for as long as it works.</returns>
    private static async Task<CliContextFileEntry> StartServerAsync(
        CommandContext context,
        Machine machine,
        CancellationToken ct
    )
    {
        var installer = machine.Installer;
        var output = await installer.RunAsync(
            RemoteScript.StartServer,
            [$"{StartSeconds}"],
            RemoteScript.ReadResource("gantry.service"),
            "",
            ct
        );
        installer.PrintStep(
            "start",
            installer.Facts.HasSystemd
                ? "gantry.service, enabled at boot"
                : "gantry server, log in /var/log/gantry.log; there is no systemd, so configure your init system to run 'gantry server' at boot"
        );
        var address = (ApiAddress.Https)ApiAddress.Parse(machine.ApiAddress);

        // As the context file has it, so that it compares equal.
        var authority =
            $"{(await LoginCommands.EstablishTrustAsync(context, address, output.Split('\n')[^1], ct)).TrimEnd()}\n";
        var saved = CliContextFile
            .FromEnvironment(context.Environment.Variable)
            .Load()
            .Contexts.Where(other => other.CertificateAuthority == authority)
            .ToList();

        // Projects remember their cluster by the name of its context, also after a restore on another machine.
        var entry = new CliContextFileEntry(
            saved.FirstOrDefault()?.Name ?? machine.Host,
            [machine.ApiAddress],
            Token: null,
            authority
        );
        foreach (var token in saved.Select(other => other.Token).OfType<string>())
        {
            if (await IsAdministratorAsync(context, entry with { Token = token }, ct))
                return entry with { Token = token };
        }

        var created = await installer.RunAsync(
            RemoteScript.CreateToken,
            [$"{Environment.UserName}@{Environment.MachineName}"],
            "",
            "",
            ct
        );
        return entry with { Token = created.Split('\n')[^1] };
    }

    private static async Task<bool> IsAdministratorAsync(
        CommandContext context,
        CliContextFileEntry entry,
        CancellationToken ct
    )
    {
        try
        {
            await context
                .WithTarget(entry.ToTarget())
                .Api.SendAsync(((ApiRequest<RecoveryKeyItem>)BackupApi.ExportRecoveryKey).AsDryRun(), ct);
            return true;
        }
        catch (CliException)
        {
            return false;
        }
    }

    /// <returns>Its name, which differs if another cluster has the requested one.</returns>
    private static string SaveContext(CommandContext context, CliContextFileEntry entry)
    {
        var file = CliContextFile.FromEnvironment(context.Environment.Variable);
        return GetName(
            file.Update(before =>
            {
                var contexts = before.WithCluster(entry);
                return contexts with { Current = GetName(contexts) };
            })
        );

        string GetName(CliContextFileContent contexts) =>
            contexts.Contexts.First(saved => saved with { Name = entry.Name } == entry).Name;
    }

    private static void PrintHeading(CommandContext context, MachineInstaller installer) =>
        context.Printer.WriteLine($"== {installer.Target} ({(installer.Request.IsManager ? "manager" : "worker")})");

    /// <param name="Host">The name or address at which this client reaches it.</param>
    private sealed record Machine(string Host, MachineInstaller Installer)
    {
        public string ApiAddress =>
            $"https://{(Host.Contains(':', StringComparison.Ordinal) ? $"[{Host}]" : Host)}:{Installer.GetPort("api-listen", 4000)}";
    }
}
