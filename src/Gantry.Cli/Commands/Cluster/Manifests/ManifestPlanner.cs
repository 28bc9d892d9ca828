using Gantry.Cli.Commands.Apps.Deployments;
using Gantry.Cli.Commands.Apps.Stacks;
using Gantry.Cli.Commands.Cluster.Nodes;
using Gantry.Cli.Commands.Cluster.Provisioning;
using Gantry.Cli.Output;
using Gantry.Cli.Remote;
using Gantry.Client.Routes;
using Gantry.Compose.Manifests;
using Gantry.Compose.Projects;
using Gantry.Model.Api;
using Gantry.Model.Nodes;
using Gantry.Model.Provisioning;

namespace Gantry.Cli.Commands.Cluster.Manifests;

/// <summary>Compares a manifest with the cluster, and returns the steps that make them agree. It changes nothing.</summary>
/// <param name="folder">Paths in the manifest are relative to it.</param>
internal sealed class ManifestPlanner(CommandContext context, InfrastructureManifest manifest, string folder)
{
    /// <summary>On stacks, and on the nodes that a manifest has added. Its value is the manifest's name.</summary>
    private const string OwnerLabel = "gantry.manifest";

    private readonly List<ManifestStep> _steps = [];
    private IReadOnlyList<NodeItem> _nodes = [];
    private IReadOnlyList<StackItem> _stacks = [];

    /// <param name="prunes">Also removes what the manifest has created, but no longer contains.</param>
    /// <exception cref="CliException">An entry would be refused.</exception>
    public async Task<List<ManifestStep>> PlanAsync(bool prunes, CancellationToken ct)
    {
        _nodes = (await context.Api.CallAsync(NodeApi.List, ct)).Items;
        _stacks = (await context.Api.CallAsync(StackApi.List, ct)).Items;
        foreach (var entry in manifest.Entries)
        {
            try
            {
                if (await PlanAsync(entry, ct) is { } step)
                    _steps.Add(step);
            }
            catch (CliException ex)
            {
                throw ex.WithSubject(entry.Subject);
            }
        }

        if (prunes)
            _steps.AddRange(
                (await PlanRemovalsAsync(ct)).Where(step =>
                    manifest.Entries.All(entry => entry.Subject != step.Subject)
                )
            );
        return _steps;
    }

    private async Task<ManifestStep?> PlanAsync(ManifestEntry entry, CancellationToken ct) =>
        entry switch
        {
            ManifestEntry.Node node => PlanNode(node),
            ManifestEntry.Resource resource => await PlanResourceAsync(resource, ct),
            ManifestEntry.Stack stack => await PlanStackAsync(stack, ct),
            _ => throw new InvalidOperationException($"Unknown entry: {entry}."),
        };

    private ManifestStep? PlanNode(ManifestEntry.Node entry)
    {
        if (_nodes.FirstOrDefault(node => node.Name == entry.Name) is { } existing)
            return entry.Labels.Except(existing.Labels).ToDictionary() is { Count: > 0 } missing
                ? new(
                    PlannedChangeType.Update,
                    entry.Subject,
                    $"set the labels {string.Join(", ", LabelFormatter.Format(missing))}",
                    async ct =>
                    {
                        await NodeCommands.UpdateAsync(
                            context,
                            $"{existing.Id}",
                            new NodeUpdateRequest(LabelAdd: missing),
                            ct
                        );
                        return ExitCode.Ok;
                    }
                )
                : null;

        var target = SshTarget.Parse(
            entry.Ssh
                ?? throw new CliException(
                    ExitCode.NotFound,
                    "The cluster has no such node.",
                    "Add `ssh: USER@HOST` to its entry."
                )
        );
        var ssh = new SshSettings(
            entry.Identity is { } identity ? Path.GetFullPath(identity, folder) : null,
            entry.SshOptions,
            context.Environment.InIsTerminal
        );
        ssh.Validate();
        var labels = new Dictionary<string, string>(entry.Labels) { [OwnerLabel] = manifest.Name };
        return new(PlannedChangeType.Create, entry.Subject, $"add {entry.Ssh} over SSH", async ct =>
            await NodeAddCommand.AddAsync(
                context,
                target,
                ssh,
                entry.HostKey is { } hostKey ? [hostKey] : [],
                new NodeAddOptions(
                    NodeOptionParser.ParseName(entry.Name),
                    Join: null,
                    MayInstall: true,
                    labels,
                    await BinaryUpload.CreateAsync(null, ct)
                ),
                ct
            )
        );
    }

    private async Task<ManifestStep?> PlanResourceAsync(ManifestEntry.Resource entry, CancellationToken ct)
    {
        var (client, spec) = (new ResourceClient(context, entry.Kind), entry.Spec with { Manifest = manifest.Name });
        var existing = (await client.ListAsync(ct)).FirstOrDefault(resource => resource.Name == entry.Name);

        // The server cannot check a resource on a node that an earlier step adds.
        var awaitsNode = spec.Nodes.Any(node =>
            _steps.Exists(step => step.Kind == PlannedChangeType.Create && step.Subject == $"node/{node}")
        );
        var next = awaitsNode ? null : await client.PreviewAsync(entry.Name, spec, ct);
        if (existing is { State: ResourceItem.Ready } && next?.Version == existing.Version)
            return null;

        var leaving = existing?.Spec.Nodes.Except((next?.Spec ?? spec).Nodes).ToList() ?? [];
        return new(
            existing is null ? PlannedChangeType.Create : PlannedChangeType.Update,
            entry.Subject,
            DescribeChange(existing, string.Join(", ", spec.Nodes), leaving),
            token => client.PutAsync(entry.Name, spec, token)
        )
        {
            IsDestructive = leaving.Count > 0,
        };
    }

    private static string DescribeChange(ResourceItem? existing, string nodes, List<string> leaving) =>
        existing is null ? $"create on {nodes}"
        : leaving.Count > 0 ? $"remove from {string.Join(", ", leaving)}, and run on {nodes}"
        : existing.State == ResourceItem.Ready ? $"change, and run on {nodes}"
        : existing.Batch is not null ? "wait for its operations"
        : $"repair. {existing.Problem}";

    private async Task<ManifestStep?> PlanStackAsync(ManifestEntry.Stack entry, CancellationToken ct)
    {
        var existing = _stacks.FirstOrDefault(stack => stack.Name == entry.Name);
        var owner = existing?.Labels.GetValueOrDefault(OwnerLabel);
        if (owner is not null && owner != manifest.Name)
            throw new CliException(ExitCode.Conflict, $"It belongs to manifest {owner}.", "Choose another name.");

        var builder = new DeployRequestBuilder(
            context,
            new StackFileOptions(context.Common.Project),
            entry.Name,
            prune: true,
            strict: false
        )
        {
            Labels = new Dictionary<string, string> { [OwnerLabel] = manifest.Name },
            Files = new ComposeFileOptions(
                [.. entry.Files.Select(Resolve)],
                [.. entry.EnvFiles.Select(Resolve)],
                entry.Profiles,
                entry.Name,
                ProjectDirectory: null,
                AllowsOutside: false
            ),
        };
        var (description, isChanged) = ("deploy; it can be checked only after the steps above", true);
        try
        {
            var plan = (await PlanCommand.GetPlanAsync(context, builder, ct)).Plan;
            (description, isChanged) = (
                plan.IsEmpty ? "deploy" : $"deploy. {StackChangePlanFormatter.FormatSummary(plan)}",
                !plan.IsEmpty
            );
        }
        catch (CliException ex) when (ex.Code == "refused" && _steps.Count > 0)
        {
            // It may need a node, a network or a secret that an earlier step creates.
        }

        // A deploy also adopts a stack, and waits for one that does not run yet.
        return isChanged || owner is null || existing?.State != "running"
            ? new(
                existing is null ? PlannedChangeType.Create : PlannedChangeType.Update,
                entry.Subject,
                description,
                token => DeployCommand.RunAsync(context, builder, token)
            )
            : null;
    }

    // In the opposite order of the sections. All data stays.
    private async Task<List<ManifestStep>> PlanRemovalsAsync(CancellationToken ct)
    {
        List<ManifestStep> steps =
        [
            .. _stacks
                .Where(stack => stack.Labels.GetValueOrDefault(OwnerLabel) == manifest.Name)
                .Select(stack => new ManifestStep(
                    PlannedChangeType.Remove,
                    $"stack/{stack.Name}",
                    "remove, and keep its volumes",
                    token => new ChangeSubmitter(context).RunAsync(StackApi.Remove.Bind(stack.Name), token)
                )),
        ];
        foreach (var names in ResourceKindNames.All.Reverse())
        {
            var client = new ResourceClient(context, names.Kind);
            steps.AddRange(
                (await client.ListAsync(ct))
                    .Where(resource => resource.Spec.Manifest == manifest.Name)
                    .Select(resource => new ManifestStep(
                        PlannedChangeType.Remove,
                        names.GetSubject(resource.Name),
                        "remove, and keep its data",
                        token => client.RemoveAsync(resource.Name, deletesData: false, isConfirmed: true, token)
                    ))
            );
        }

        steps.AddRange(
            _nodes
                .Where(node => node.Labels.GetValueOrDefault(OwnerLabel) == manifest.Name)
                .Select(node => new ManifestStep(
                    PlannedChangeType.Remove,
                    $"node/{node.Name}",
                    "drain, and remove from the cluster",
                    token => RemoveNodeAsync(node, token)
                ))
        );
        return steps;
    }

    // The server refuses both requests if the node has data that a service needs.
    private async Task<int> RemoveNodeAsync(NodeItem node, CancellationToken ct)
    {
        await new NodeDrainMonitor(
            context,
            await NodeCommands.UpdateAsync(context, $"{node.Id}", new NodeUpdateRequest(NodeAvailability.Drain), ct)
        ).RunAsync(ct);
        await context.Api.SendAsync(NodeApi.Remove.Bind($"{node.Id}"), ct);
        context.Printer.WriteLine(
            $"node/{node.Name} is removed. To clean up its machine, stop the worker and run 'gantry worker uninstall' there."
        );
        return ExitCode.Ok;
    }

    private string Resolve(string path) => Path.GetFullPath(path, folder);
}
