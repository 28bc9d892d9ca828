using Gantry.Manager.Changes;
using Gantry.Manager.Features.Apps.Jobs;
using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Manager.Features.Data.Backups.Repositories;
using Gantry.Manager.NodeCalls;
using Gantry.Model.Backups;
using Gantry.Model.Ids;
using Gantry.Model.NodeOperations;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Schedule.Filters;
using Gantry.Wire;

namespace Gantry.Manager.Features.Data.Backups.Drills;

/// <summary>Restores one backup into scratch volumes, and checks it in a one-off task. <see cref="DrillCleanupLoop"/> removes both.</summary>
/// <param name="name">The name of that task's service.</param>
internal sealed class DrillRun(
    NodeOperationAttempt attempt,
    Service service,
    VolumeBackup backup,
    string name,
    RepositoryGateway gateway,
    NodeClient nodeClient
)
{
    /// <param name="policy">Null only restores the files.</param>
    /// <exception cref="NodeOperationException">The backup cannot be restored, or has failed its check.</exception>
    public async Task RunAsync(DrillPolicy? policy, CancellationToken ct)
    {
        var repository = attempt.State.GetRepository(backup);
        var node = SelectNode(repository);
        var scratch = backup
            .Snapshots.Index()
            .ToDictionary(pair => pair.Item, pair => $"{service.Stack}_{name}.{pair.Index}");
        await attempt.SaveAsync(operation => operation with { Drill = new(backup.Id, name) }, ct);
        await attempt.LogAsync($"Restoring backup {backup.Id} on node {node.Name}.", ct);
        await gateway.CallAsync(
            attempt,
            repository,
            node.Id,
            isWritable: false,
            access => new NodeCommand.RestoreVolumes(
                access,
                [.. scratch.Values.Select(volume => new VolumeSpec(volume) { Stack = service.Stack })],
                [.. scratch.Keys.Select(snapshot => snapshot.Id)]
            ),
            ct
        );
        if (policy is null)
            return;

        var task = await StartAsync(DrillSpecBuilder.Build(service, backup, policy, name, node.Id, scratch), ct);

        // Standard output is dropped: it may be data, which must not end up in an event.
        if (
            policy.Command is { } command
            && await TaskCommandRunner.RunAsync(nodeClient, task, command, Stream.Null, ct) is { } failure
        )
            throw new NodeOperationException($"The check of backup {backup.Id} failed: {failure}");
    }

    private Node SelectNode(BackupRepository repository)
    {
        var fitting = attempt.State.Nodes.Where(node =>
            node is { TakesTasks: true, HasNoWorker: false }
            && gateway.FindProblem(attempt.State, repository, node.Id) is null
            && PlatformFilter.Accepts(service.Spec.Placement.Platform, node)
            && service.Spec.Placement.Constraints.All(text => Constraint.TryParse(text, out _)?.IsMetBy(node) is true)
        );
        return fitting
            .OrderBy(node => node.Name == backup.Node)
            .ThenByDescending(node => node.Facts.DiskBytes - node.Usage.DiskUsedBytes)
            .FirstOrDefault()
            ?? throw new NodeOperationException(
                $"No ready node meets the constraints of {service.FullName}, and can reach backup {backup.Id}."
            )
            {
                IsTransient = true,
            };
    }

    /// <returns>The task, once it is healthy.</returns>
    private async Task<ServiceTask> StartAsync(ServiceSpec spec, CancellationToken ct)
    {
        ServiceId id = default;
        await attempt.UpdateAsync(
            change => id = OneOffCommandOperation.Start(change, service, _ => spec, request: null).ServiceId,
            ct
        );
        await attempt.LogAsync(
            $"Waiting until {service.Stack}_{name} is healthy. To see why it is not: gantry explain {service.Stack}_{name}",
            ct
        );
        await attempt.WaitUntilAsync(state => state.Find(id) is null || state.GetTasks(id).Any(HasSettled), ct);
        var task = attempt.State.GetTasks(id).FirstOrDefault(HasSettled);
        if (task is { IsInService: true })
            return task;
        var details = string.Join(' ', task?.Observed.Message, task?.Observed.HealthOutput, task?.Observed.LastOutput);
        throw new NodeOperationException(
            $"The container did not become healthy on backup {backup.Id}. {string.Concat(details.ReplaceLineEndings(" ").Trim().TakeLast(500))}"
        );

        static bool HasSettled(ServiceTask task) =>
            task
                is { IsInService: true, Observed.IsHealthProvisional: false }
                    or { HasEnded: true }
                    or { Observed.Health: TaskHealth.Unhealthy };
    }
}
