using System.CommandLine;
using Gantry.Cli.Commands.Data.Volumes;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Nodes;
using Gantry.Model.Threading;

namespace Gantry.Cli.Commands.Cluster.Nodes;

/// <summary><c>gantry node drain</c></summary>
internal static class NodeDrainCommand
{
    public static Command Create(SharedArguments shared)
    {
        var timeout = new TimeoutOption("The drain", minutes: 5);
        var command = new Command(
            "drain",
            "Move all tasks off a node, and wait until none is left. The node gets no new tasks until 'gantry node uncordon'"
        );
        var node = command.Declare(shared.CreateNodeArgument());
        var moveVolumes = command.AddFlag(
            "--move-volumes",
            "First move the volumes that services need to other nodes, like 'gantry volume move'"
        );
        var force = command.AddFlag(
            "--force",
            "Drain the node even if services stop because no other node can run them, their data is on it, or a dependency is down"
        );
        return command
            .With(timeout.Option, shared.Common.Detach, shared.Common.DryRun, shared.Common.Quiet)
            .WithAction(shared, async (context, ct) =>
            {
                var limit = timeout.GetTimeout(context);
                var name = await NodeNameResolver.ResolveAsync(context, context.Get(node), ct);
                var plan = await CheckPlanAsync(context, name, context.Get(moveVolumes), context.Get(force), ct);

                // A large volume takes longer than the default.
                var moveLimit = context.Get(timeout.Option) is null ? null : limit;
                if (context.Get(moveVolumes) && !await TryMoveVolumesAsync(context, name, plan, moveLimit, ct))
                    throw new CliException(
                        ExitCode.Interrupted,
                        $"Interrupted. {name} is not draining yet.",
                        $"When the move has ended, go on with: gantry node drain {name} --move-volumes"
                    );

                if (context.Get(force))
                    await WarnOfOutageAsync(context, name, plan, context.Get(moveVolumes), ct);

                // In a dry run the volumes have not moved.
                var request = new NodeUpdateRequest(NodeAvailability.Drain)
                {
                    Force = context.Get(force) || (context.IsDryRun && context.Get(moveVolumes)),
                };
                var item = await NodeCommands.UpdateAsync(context, name, request, ct);
                if (context.IsDryRun || context.Get(context.Common.Detach))
                {
                    NodeCommands.Print(context, item);
                    return ExitCode.Ok;
                }

                NodeCommands.PrintWarnings(context, item);
                return await WaitAsync(context, item, limit, ct);
            });
    }

    /// <summary>Reports what cannot leave the node. The server refuses a drain that stops services.</summary>
    private static async Task<DrainPlan> CheckPlanAsync(
        CommandContext context,
        string node,
        bool movesVolumes,
        bool isForced,
        CancellationToken ct
    )
    {
        var plan = await GetPlanAsync(context, node, ct);

        // Otherwise the server's refusal has these sentences.
        var isRefusedForTasks = !isForced && plan is { NeedsForce: true, Volumes: [], OtherObstacle: null };
        foreach (var task in isRefusedForTasks ? [] : plan.Tasks)
            context.Printer.WriteWarning(task);
        if (isForced && plan.OtherObstacle is { } obstacle)
            context.Printer.WriteWarning($"The drain stops a service. {obstacle}");
        var staying = plan.Volumes.Where(v => !movesVolumes || v.Target is null).ToList();
        if (isForced)
            staying.ForEach(v =>
                context.Printer.WriteWarning(
                    $"{string.Join(", ", v.Services)} cannot run while {node} is drained: the data of volume {v.Name} stays there."
                )
            );
        else if (movesVolumes && staying.Count > 0)
            throw new CliException(
                ExitCode.Error,
                $"Not all volumes can be moved off {node}. Nothing was changed.",
                "Add --force to move the others and stop these services."
            )
            {
                Details = staying.ConvertAll(v => v.Describe()),
            };
        return plan;
    }

    // The services of the volumes that have moved no longer stop. A dry run moves none, so it cannot tell.
    private static async Task WarnOfOutageAsync(
        CommandContext context,
        string node,
        DrainPlan plan,
        bool movesVolumes,
        CancellationToken ct
    )
    {
        if (movesVolumes && plan.Volumes.Any(volume => volume.Target is not null))
        {
            if (context.IsDryRun)
                return;
            plan = await GetPlanAsync(context, node, ct);
        }

        if (plan.Outage is { } outage)
            context.Printer.WriteWarning(outage);
    }

    /// <returns>False if the user has interrupted it.</returns>
    private static async Task<bool> TryMoveVolumesAsync(
        CommandContext context,
        string node,
        DrainPlan plan,
        TimeSpan? limit,
        CancellationToken ct
    )
    {
        try
        {
            var exitCode = await TimeoutRunner.RunAsync(
                limit ?? Timeout.InfiniteTimeSpan,
                context.Time,
                token => MoveVolumesAsync(context, node, plan, token),
                ct
            );
            if (exitCode == ExitCode.Ok)
                return true;
        }
        catch (TimeoutException)
        {
            // The time ran out between two moves.
        }

        return ct.IsCancellationRequested
            ? false
            : throw new CliException(
                ExitCode.TimedOut,
                $"Timed out while volumes were being moved: {node} is not drained.",
                $"To continue, run: gantry node drain {node} --move-volumes"
            );
    }

    // The node stays active meanwhile: if a move fails, its services keep running there.
    private static async Task<int> MoveVolumesAsync(
        CommandContext context,
        string node,
        DrainPlan plan,
        CancellationToken ct
    )
    {
        for (
            var done = new HashSet<string>();
            plan.Volumes.FirstOrDefault(v => v.Target is not null && done.Add(v.Name)) is { Target: { } target } volume;

        )
        {
            if (
                await VolumeMoveCommand.MoveAsync(
                    context,
                    volume.Name,
                    new VolumeMoveRequest(target, node),
                    isDetached: false,
                    ct
                )
                is not ExitCode.Ok
                    and var exitCode
            )
                return exitCode;
            done.UnionWith(volume.MovesWith ?? []);
            plan = await GetPlanAsync(context, node, ct);
        }

        return ExitCode.Ok;
    }

    private static Task<DrainPlan> GetPlanAsync(CommandContext context, string node, CancellationToken ct) =>
        context.Api.CallAsync(NodeApi.GetDrainPlan.Bind(node), ct);

    private static async Task<int> WaitAsync(
        CommandContext context,
        NodeItem node,
        TimeSpan? limit,
        CancellationToken ct
    )
    {
        using var timeoutCts = new CancellationTokenSource(limit ?? Timeout.InfiniteTimeSpan, context.Time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(ct, timeoutCts.Token);
        var monitor = new NodeDrainMonitor(context, node);
        try
        {
            await monitor.RunAsync(linkedCts.Token);
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            context.Printer.WriteNote(
                $"The drain continues in the background. Follow it with: gantry node drain {node.Name}"
            );
            return ExitCode.Interrupted;
        }
        catch (OperationCanceledException)
        {
            throw CreateTimeoutError(node, await monitor.RefreshAsync(ct), limit ?? TimeSpan.Zero);
        }

        // The last change says that the node is empty, but others that came with it may not have arrived yet.
        foreach (var waiting in await monitor.RefreshAsync(ct))
            context.Printer.WriteWarning($"{waiting.Task}: {waiting.Why}");
        context.Printer.WriteLine(
            context.IsQuiet
                ? node.Id.ToString()
                : $"{node.Name} runs no tasks. Its volumes stay on it: see 'gantry volume ls'."
        );
        return ExitCode.Ok;
    }

    private static CliException CreateTimeoutError(
        NodeItem node,
        IReadOnlyList<DrainBlockingTask> remaining,
        TimeSpan limit
    ) =>
        new(
            remaining.Any(t => t.HasNoPlace) ? ExitCode.PlacementBlocked : ExitCode.TimedOut,
            $"Timed out after {AgeFormatter.FormatShort(limit)}: {node.Name} still has tasks. The drain continues in the background.",
            $"Follow it with: gantry node drain {node.Name}; cancel it with: gantry node uncordon {node.Name}"
        )
        {
            Details = [.. remaining.Select(t => $"{t.Task}: {t.Why}")],
        };
}
