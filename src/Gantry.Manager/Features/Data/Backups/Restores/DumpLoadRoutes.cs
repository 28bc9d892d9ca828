using System.Text;
using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Manager.Features.Data.Backups.Repositories;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Backups;
using Gantry.Model.Ids;
using Gantry.Model.NodeOperations;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.Backups.Restores;

/// <summary>The API route that loads a dump into a running database.</summary>
internal sealed class DumpLoadRoutes(
    StateStore store,
    RepositoryProvider repositories,
    DataKeyCipher cipher,
    IdGenerator ids,
    TimeProvider time
) : IApiRoutes
{
    private static readonly TimeSpan Timeout = TimeSpan.FromDays(7);

    public void Map(ApiRouteTable routes) =>
        routes.MapMutation(
            BackupApi.LoadDump,
            new RouteMetadata(
                AccessLevel.Operate,
                "Queues an operation that passes the dump of a backup to a command in the container of a service."
            )
            {
                NeedsCurrentState = true,
            },
            LoadAsync
        );

    private async Task<NodeOperationItem> LoadAsync(MutatingApiRequest<LoadDumpRequest> request)
    {
        request.RejectPrecondition("A backup");
        var (state, body) = (store.Current, request.ReadBody());
        if (string.IsNullOrWhiteSpace(body.Command))
            throw ApiProblemFactory.CreateRefused("Enter the command that reads the dump from its standard input.");

        var backup = GetBackup(state, request.Http.GetRouteText("backup"));
        var service = state.ResolveService(body.Service ?? backup.GetPlanId().Target);
        var task = SelectTask(state, service, backup);
        var command = cipher.Seal(Encoding.UTF8.GetBytes(body.Command));
        var item = await store.UpdateAsync(
            tx =>
                tx.State.ToItem(
                    Enqueue(new ChangeContext(tx, request.Actor, time.GetUtcNow(), ids), backup, task, command)
                ),
            request.IsDryRun,
            request.Aborted
        );
        request.Announce(Review(state, backup, service, task, body.Command));
        request.ReportOperationProgress(item.Id);
        return item;
    }

    private VolumeBackup GetBackup(Snapshot state, string id)
    {
        var backup = state.FindBackup(id)
            ?? throw ApiProblemFactory.CreateNotFound($"No backup with the ID '{id}' found.");
        if (!backup.Snapshots.Any(snapshot => snapshot.IsDump))
            throw ApiProblemFactory.CreateRefused($"Backup {id} has no dump. Restore its volumes instead.");

        var repository = state.GetRepository(backup);
        return repositories.CanOpen(repository)
            ? backup
            : throw ApiProblemFactory.CreateRefused(RepositoryProvider.DescribeOtherManager(state, repository));
    }

    // Each replica has a dump of its own, which is named after its task.
    private static ServiceTask SelectTask(Snapshot state, Service service, VolumeBackup backup)
    {
        var dump = backup.Snapshots.First(snapshot => snapshot.IsDump).Volume;
        var task = state
            .GetTasks(service.Id)
            .Where(candidate => candidate is { IsLive: true, State: TaskState.Running })
            .OrderByDescending(candidate => dump.StartsWith($"{candidate.Name}.", StringComparison.Ordinal))
            .ThenBy(candidate => candidate.Slot)
            .FirstOrDefault();
        if (task is not null)
            return task;

        var refusal = ApiProblemFactory.CreateRefused(
            $"Service {service.FullName} has no running task that could load the dump."
        );
        throw service.IsStopped
            ? refusal.WithNextStep(NextSteps.StartStack(service.Stack, isPreparation: true))
            : refusal;
    }

    private static NodeOperation Enqueue(ChangeContext change, VolumeBackup backup, ServiceTask task, byte[] command)
    {
        var subject = $"load/{task.Stack}_{task.Service}";
        if (change.Tx.State.GetLatestBatch(subject).Exists(operation => operation.IsActive))
            throw ApiProblemFactory.CreateConflict(
                $"A dump is being loaded into {task.Name}. Wait until that has ended."
            );

        // The command is left out, because it may contain a password.
        change.RecordEvent(
            BackupEventType.DumpLoadStarted,
            $"{change.Actor} started to load the dump of backup {backup.Id} into {task.Name}.",
            task.Stack
        );
        return new NodeOperationBatch(change).Add(
            NodeOperationType.LoadDump,
            subject,
            task.NodeId,
            Timeout,
            operation =>
                operation with
                {
                    RepositoryStack = backup.Stack,
                    Dump = new DumpLoad(backup.Id, task.Id),
                    SealedInput = command,
                }
        );
    }

    private static ChangeReview Review(
        Snapshot state,
        VolumeBackup backup,
        Service service,
        ServiceTask task,
        string command
    )
    {
        var effect =
            $"The command runs in {task.Name}, and reads the dump of {backup.GetPlanId().Target} from {backup.CreatedAt:u}.";
        return command == LoadCommands.Suggest(state, backup)
            ? ChangeReview.Disruptive(
                effect,
                "It creates the database restored, and fails if that exists. The other databases stay as they are."
            )
            : ChangeReview.Destructive(
                service.FullName,
                "Gantry keeps no copy of the data that the command changes or deletes.",
                effect
            );
    }
}
