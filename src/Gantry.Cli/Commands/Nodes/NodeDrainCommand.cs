using System.CommandLine;
using Gantry.Cli.Client;
using Gantry.Cli.Commands.Volumes;
using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.Model.Nodes;

namespace Gantry.Cli.Commands.Nodes;

/// <summary><c>gantry node drain</c></summary>
internal static class NodeDrainCommand
{
    public static Command Create(SharedArguments parts)
    {
        var node = parts.CreateNodeArgument();
        var timeout = new TimeoutOption("The drain", minutes: 5);
        var moveVolumes = new Option<bool>("--move-volumes") { Description = "First move the volumes that services need to other nodes, like 'gantry volume move'" };
        var force = new Option<bool>("--force") { Description = "Drain the node even if services stop because their volumes are on it" };
        return new Command("drain", "Move all tasks off a node, and wait until none is left. The node gets no new tasks until 'gantry node uncordon'")
            .With(node, moveVolumes, force, timeout.Option, parts.Common.Detach, parts.Common.DryRun, parts.Common.Quiet)
            .WithAction(parts, async (session, ct) =>
            {
                var limit = timeout.GetTimeout(session);
                var name = await NodeNameResolver.ResolveAsync(session, session.Get(node), ct);
                if (await PrepareAsync(session, name, session.Get(moveVolumes), session.Get(force), ct) is not ExitCode.Ok and var exitCode)
                    return exitCode;

                // In a dry run the volumes have not moved.
                var request = new NodeUpdateRequest(NodeAvailability.Drain) { Force = session.Get(force) || (session.IsDryRun && session.Get(moveVolumes)) };
                var item = await NodeCommands.UpdateAsync(session, name, request, ct);
                if (session.IsDryRun || session.Get(session.Common.Detach))
                {
                    NodeCommands.Print(session, item);
                    return ExitCode.Ok;
                }

                return await WaitAsync(session, item, limit, ct);
            });
    }

    /// <summary>
    /// Reports what cannot leave the node, and moves its volumes on request. The server refuses a drain that leaves
    /// volumes behind.
    /// </summary>
    /// <returns>The exit code of the moves.</returns>
    private static async Task<int> PrepareAsync(CommandContext session, string node, bool movesVolumes, bool isForced, CancellationToken ct)
    {
        var plan = await GetPlanAsync(session, node, ct);
        foreach (var task in plan.Tasks)
            session.Printer.WriteWarning(task);
        var staying = plan.Volumes.Where(v => !movesVolumes || v.Target is null).ToList();
        if (isForced)
            staying.ForEach(v => session.Printer.WriteWarning($"{string.Join(", ", v.Services)} cannot run while {node} is drained: the data of volume {v.Name} stays there."));
        else if (movesVolumes && staying.Count > 0)
            throw new CliException(ExitCode.Error, $"Not all volumes can be moved off {node}. Nothing was changed.", "Add --force to move the others and stop these services.") { Details = staying.ConvertAll(v => v.Describe()) };
        return movesVolumes ? await MoveVolumesAsync(session, node, plan, ct) : ExitCode.Ok;
    }

    // The node stays active meanwhile: if a move fails, its services keep running there.
    private static async Task<int> MoveVolumesAsync(CommandContext session, string node, DrainPlan plan, CancellationToken ct)
    {
        for (var done = new HashSet<string>(); plan.Volumes.FirstOrDefault(v => v.Target is not null && done.Add(v.Name)) is { Target: { } target } volume;)
        {
            if (await VolumeMoveCommand.MoveAsync(session, volume.Name, new VolumeMoveRequest(target, node), isDetached: false, ct) is not ExitCode.Ok and var exitCode)
                return exitCode;
            plan = await GetPlanAsync(session, node, ct);
        }

        return ExitCode.Ok;
    }

    private static Task<DrainPlan> GetPlanAsync(CommandContext session, string node, CancellationToken ct) =>
        session.Api.GetAsync(ApiPathBuilder.Build("nodes", node, "drain-plan"), ApiJsonContext.Default.DrainPlan, ct);

    private static async Task<int> WaitAsync(CommandContext session, NodeItem node, TimeSpan? limit, CancellationToken ct)
    {
        using var deadline = limit is { } most ? new CancellationTokenSource(most, session.Time) : new CancellationTokenSource();
        using var both = CancellationTokenSource.CreateLinkedTokenSource(ct, deadline.Token);
        var follower = new NodeDrainMonitor(session, node);
        try
        {
            await follower.RunAsync(both.Token);
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            session.Printer.WriteNote($"The drain continues in the background. Follow it with: gantry node drain {node.Name}");
            return ExitCode.Interrupted;
        }
        catch (OperationCanceledException)
        {
            throw CreateTimeoutError(node, await follower.RefreshAsync(ct), limit ?? TimeSpan.Zero);
        }

        // The last change says that the node is empty, but others that came with it may not have arrived yet.
        foreach (var waiting in await follower.RefreshAsync(ct))
            session.Printer.WriteWarning($"{waiting.Task}: {waiting.Why}");
        session.Printer.WriteLine(session.IsQuiet ? node.Id.ToString() : $"{node.Name} is empty.");
        return ExitCode.Ok;
    }

    private static CliException CreateTimeoutError(NodeItem node, IReadOnlyList<DrainBlockingTask> left, TimeSpan limit) => new(
        left.Any(t => t.HasNoPlace) ? ExitCode.PlacementBlocked : ExitCode.TimedOut,
        $"Timed out after {AgeFormatter.FormatShort(limit)}: {node.Name} still has tasks. The drain continues in the background.",
        $"Follow it with: gantry node drain {node.Name}; cancel it with: gantry node uncordon {node.Name}")
    {
        Details = [.. left.Select(t => $"{t.Task}: {t.Why}")],
    };
}
