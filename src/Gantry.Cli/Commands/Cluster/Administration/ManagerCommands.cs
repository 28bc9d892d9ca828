using System.CommandLine;
using Gantry.Cli.Output;
using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Nodes;

namespace Gantry.Cli.Commands.Cluster.Administration;

/// <summary><c>gantry node promote</c> and <c>demote</c>, <c>gantry cluster transfer-leader</c> and <c>recover</c>.</summary>
internal static class ManagerCommands
{
    private static readonly TimeSpan TransferTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan ReconnectTimeout = TimeSpan.FromSeconds(15);

    public static Command CreatePromote(SharedArguments shared) =>
        CreateChange(
            shared,
            "promote",
            ClusterApi.Promote,
            "Turn workers into managers, without restarting containers. Three managers tolerate the loss of one",
            WaitUntilPromotedAsync
        );

    public static Command CreateDemote(SharedArguments shared) =>
        CreateChange(
            shared,
            "demote",
            ClusterApi.Demote,
            "Turn managers into workers, without restarting containers. Also works for a manager that is lost",
            WaitUntilDemotedAsync
        );

    public static Command CreateTransferLeader(SharedArguments shared)
    {
        var node = shared.CreateNodeArgument();
        return new Command("transfer-leader", "Make another manager the leader")
            .With(node, shared.Common.DryRun)
            .WithAction(shared, async (context, ct) =>
            {
                var name = (await SendAsync(context, ClusterApi.TransferLeader, [context.Get(node)], ct))[0];
                var start = context.Time.GetTimestamp();
                if (
                    !context.IsDryRun
                    && (
                        await ClusterStatusCommand.WaitAsync(
                            context,
                            s => IsLeader(s) || context.Time.GetElapsedTime(start) > TransferTimeout,
                            ct
                        )
                            is var status
                        && !IsLeader(status)
                    )
                )
                    throw new CliException(
                        ExitCode.Error,
                        $"{name} did not become the leader.",
                        "Check its log, and 'gantry cluster status'."
                    );
                context.Printer.WriteLine($"{name} {(context.IsDryRun ? "would be" : "is")} the leader.");
                return ExitCode.Ok;

                bool IsLeader(ClusterStatus current) => Find(current, name)?.Role == ManagerItem.Leader;
            });
    }

    public static Command CreateRecover(SharedArguments shared) =>
        new Command(
            "recover",
            "Make this manager the only one, after a majority of the managers is lost for good. Run it on the manager's machine"
        )
            .With(shared.Common.Yes)
            .WithAction(shared, async (context, ct) =>
            {
                await context.Api.SendAsync(ClusterApi.Recover.AsDryRun(), ct);
                if (
                    !context.Get(shared.Common.Yes)
                    && !await ConfirmationPrompt.ConfirmAsync(
                        context.Printer,
                        "Changes that only the other managers have are lost. Are they off for good, and is this to be the only manager?",
                        ct
                    )
                )
                    return ExitCode.Error;
                await context.Api.SendAsync(ClusterApi.Recover, ct);

                // The next step is a confirmation with --force, which must not overlook nodes that are still reconnecting.
                context.Printer.WriteLine("This is now the only manager. Waiting for the nodes to report.");
                context.Printer.Flush();
                var start = context.Time.GetTimestamp();
                ClusterStatusCommand.Print(
                    context,
                    await ClusterStatusCommand.WaitAsync(
                        context,
                        s =>
                            s.Restore is null or { SilentNodes: [] }
                            || context.Time.GetElapsedTime(start) > ReconnectTimeout,
                        ct
                    )
                );
                return ExitCode.Ok;
            });

    /// <summary>Promotes workers, and waits until they are managers.</summary>
    /// <returns>The exit code.</returns>
    public static async Task<int> PromoteAsync(
        CommandContext context,
        IEnumerable<string> names,
        CancellationToken ct
    ) => await WaitUntilPromotedAsync(context, await SendAsync(context, ClusterApi.Promote, names, ct), ct);

    /// <summary>Demotes a node without any output, if it is a manager that is down.</summary>
    /// <returns>Whether it was one.</returns>
    public static async Task<bool> DemoteIfLostAsync(CommandContext context, string name, CancellationToken ct)
    {
        var node = await context.Api.CallAsync(NodeApi.Get.Bind(name), ct);
        // An earlier run has demoted it, and its token is still unused.
        if (!node.IsManager)
            return (await context.Api.CallAsync(NodeApi.ListJoinTokens, ct))
                .Items.Where(token => token.Replaces == node.Id)
                .MaxBy(token => token.CreatedAt)
                is { Role: NodeRole.Manager, UsesLeft: > 0 };
        if (context.IsDryRun || node is not { IsManager: true, State: NodeState.Down })
            return false;
        await WaitAsync(
            context,
            await SendAsync(context, ClusterApi.Demote, [name], ct),
            manager => manager is null,
            ct
        );
        return true;
    }

    private static Command CreateChange(
        SharedArguments shared,
        string verb,
        ApiRoute<ManagerSelection, ManagerSelection> route,
        string description,
        Func<CommandContext, IReadOnlyList<string>, CancellationToken, Task<int>> wait
    )
    {
        var nodes = SharedArguments.ToVariadic(shared.CreateNodeArgument());
        return new Command(verb, description)
            .With(nodes, shared.Common.DryRun)
            .WithAction(shared, async (context, ct) =>
            {
                var names = await SendAsync(context, route, context.Get(nodes), ct);
                if (!context.IsDryRun)
                    return await wait(context, names, ct);
                context.Printer.WriteLine($"Would {verb} {string.Join(", ", names)}.");
                return ExitCode.Ok;
            });
    }

    private static async Task<IReadOnlyList<string>> SendAsync(
        CommandContext context,
        ApiRoute<ManagerSelection, ManagerSelection> route,
        IEnumerable<string> names,
        CancellationToken ct
    )
    {
        List<string> nodes = [];
        foreach (var name in names)
            nodes.Add(await NodeNameResolver.ResolveAsync(context, name, ct));

        var request = route.Bind(new ManagerSelection(nodes));

        // The names come from a dry run, because the change may end the term before its response is saved.
        var selection = await context.Api.CallAsync(request.AsDryRun(), ct);
        foreach (var warning in selection.Warnings ?? [])
            context.Printer.WriteWarning(warning);
        await ChangeEffects.PrintIfDryRunAsync(context, request, ct);
        if (!context.IsDryRun)
            await context.Api.SendAsync(request, ct);
        return selection.Nodes;
    }

    private static async Task<int> WaitUntilPromotedAsync(
        CommandContext context,
        IReadOnlyList<string> names,
        CancellationToken ct
    )
    {
        context.Printer.WriteLine($"Copying the state to {string.Join(", ", names)}.");
        context.Printer.Flush();
        var status = await WaitAsync(context, names, manager => manager?.Role != ManagerItem.Joining, ct);
        var failed = names
            .Where(name => Find(status, name)?.Role is not (ManagerItem.Leader or ManagerItem.Follower))
            .ToList();
        foreach (var name in names.Except(failed))
            context.Printer.WriteLine($"{name} is a manager.");
        context.Printer.WriteLine(status.DescribeTolerance());
        return failed.Count == 0
            ? ExitCode.Ok
            : throw new CliException(
                ExitCode.Error,
                string.Join(
                    ' ',
                    failed.Select(name =>
                        $"{name} stays a worker. {Find(status, name)?.Problem ?? "It was demoted meanwhile."}"
                    )
                )
            );
    }

    private static async Task<int> WaitUntilDemotedAsync(
        CommandContext context,
        IReadOnlyList<string> names,
        CancellationToken ct
    )
    {
        try
        {
            var status = await WaitAsync(
                context,
                names,
                manager => manager?.Role is not (ManagerItem.Leader or ManagerItem.Leaving),
                ct
            );
            foreach (var name in names)
                context.Printer.WriteLine($"{name} is a worker.");
            context.Printer.WriteLine(status.DescribeTolerance());
        }
        catch (CliException ex) when (ex.ExitCode == ExitCode.Unreachable)
        {
            context.Printer.WriteLine(
                $"The demotion was accepted, and {context.Api.Target} no longer serves the API. Run 'gantry cluster status' on another manager."
            );
        }

        context.Printer.WriteNote(
            "A manager has all keys of the cluster. If its disk may be in the wrong hands, replace them: see docs/managers.md."
        );
        return ExitCode.Ok;
    }

    private static async Task<ClusterStatus> WaitAsync(
        CommandContext context,
        IReadOnlyList<string> names,
        Func<ManagerItem?, bool> isDone,
        CancellationToken ct
    )
    {
        try
        {
            return await ClusterStatusCommand.WaitAsync(
                context,
                status => names.All(name => isDone(Find(status, name))),
                ct
            );
        }
        catch (OperationCanceledException ex) when (ct.IsCancellationRequested)
        {
            throw new CliException(
                ExitCode.Interrupted,
                "Interrupted. The change of the managers continues in the background.",
                "Follow it with: gantry cluster status",
                ex
            );
        }
    }

    private static ManagerItem? Find(ClusterStatus status, string name) =>
        status.Managers.FirstOrDefault(manager => manager.Node == name);
}
