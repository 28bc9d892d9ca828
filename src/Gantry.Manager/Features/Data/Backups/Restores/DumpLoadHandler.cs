using System.IO.Pipelines;
using System.Text;
using Gantry.Backup;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Manager.Features.Data.Backups.Repositories;
using Gantry.Manager.NodeCalls;
using Gantry.Model.Backups;
using Gantry.Model.NodeOperations;
using Gantry.Model.Tasks;

namespace Gantry.Manager.Features.Data.Backups.Restores;

/// <summary>The operation that passes the dump of a backup to a command in a container. It starts the command only once.</summary>
internal sealed class DumpLoadHandler(NodeClient nodeClient, RepositoryProvider repositories, DataKeyCipher cipher)
    : INodeOperationHandler
{
    private const string Interrupted = "The load was interrupted, so a part of the dump may have been loaded.";

    public bool CanRun(NodeOperationType type) => type == NodeOperationType.LoadDump;

    public async Task RunAsync(NodeOperationAttempt attempt, CancellationToken ct)
    {
        if (attempt.Operation.Dump!.HasStarted)
            throw new NodeOperationException($"{Interrupted} {attempt.Operation.Problem}".TrimEnd());

        if (await BackupPlanHandler.TranslateErrorsAsync(LoadAsync(attempt, ct)) is { } problem)
            throw new NodeOperationException(problem);
    }

    /// <returns>Why the command has failed; null if it has not.</returns>
    private async Task<string?> LoadAsync(NodeOperationAttempt attempt, CancellationToken ct)
    {
        var load = attempt.Operation.Dump!;
        var backup = attempt.State.FindBackup(load.Backup)
            ?? throw new NodeOperationException($"Backup {load.Backup} has expired, or was removed.");
        await attempt.WaitUntilAsync(
            state =>
                state.FindRepositoryUsers(backup.Stack).All(user => user.Type != NodeOperationType.MaintainRepository),
            ct
        );
        using var repository = await repositories.OpenAsync(attempt.State.GetRepository(backup), ct);
        var snapshot = backup.Snapshots.First(candidate => candidate.IsDump).Id;

        // A database takes the end of a truncated dump for the real one, so damage must be found before the command starts.
        await repository.Restic.DumpAsync(snapshot, BackupSnapshot.DumpFile, Stream.Null, ct);
        if (attempt.State.Find(load.Task) is not { IsLive: true, State: TaskState.Running } task)
            return "Its task has stopped. Nothing was loaded.";

        string[] command = ["sh", "-c", Encoding.UTF8.GetString(cipher.Open(attempt.Operation.SealedInput!))];
        await attempt.SaveAsync(
            operation => operation with { Dump = load with { HasStarted = true }, SealedInput = null },
            ct
        );
        return await PipeAsync(
            (dump, token) => repository.Restic.DumpAsync(snapshot, BackupSnapshot.DumpFile, dump, token),
            task,
            command,
            ct
        );
    }

    private async Task<string?> PipeAsync(
        Func<Stream, CancellationToken, Task> writeDump,
        ServiceTask task,
        string[] command,
        CancellationToken ct
    )
    {
        using var stopCts = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var (pipe, isWritten) = (new Pipe(), false);
        var writing = WriteAsync();
        var running = TaskCommandRunner.RunAsync(
            nodeClient,
            task,
            command,
            pipe.Reader.AsStream(),
            Stream.Null,
            stopCts.Token
        );
        try
        {
            await await Task.WhenAny(writing, running);
            if (await running is { } failure)
                return $"The command failed in {task.Name}: {failure}";

            return Volatile.Read(ref isWritten) ? null : "The command has ended before it had read the dump.";
        }
        catch (Exception ex) when (ex is BackupException or IOException)
        {
            return $"{Interrupted} {ex.Message}";
        }
        finally
        {
            await stopCts.CancelAsync();
            await Task.WhenAll(writing, running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        async Task WriteAsync()
        {
            await writeDump(pipe.Writer.AsStream(leaveOpen: true), stopCts.Token);
            Volatile.Write(ref isWritten, true);
            await pipe.Writer.CompleteAsync();
        }
    }
}
