using System.Net;
using System.Threading.Channels;
using Gantry.Manager.Crypto;
using Gantry.Model.Events;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Queries;
using Gantry.Orchestration.Volumes;
using Gantry.Store;
using Gantry.Wire;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Dispatch;

/// <summary>
/// Collects status reports from workers and writes them to the store. Reports that arrive during a commit are prepared
/// for the next one.
/// </summary>
internal sealed partial class TaskStatusInbox(
    StateStore store,
    TimeProvider time,
    ILogger<TaskStatusInbox> log,
    DataKeyCipher cipher
) : BackgroundService
{
    private readonly Channel<PendingReport> _reports = Channel.CreateBounded<PendingReport>(
        new BoundedChannelOptions(capacity: 1_000) { SingleReader = true, FullMode = BoundedChannelFullMode.Wait }
    );

    private readonly TransactionPipeline _updates = new(store);

    /// <summary>
    /// Returns when the report is stored. Waits while the inbox is full: the worker slows down, but nothing is lost.
    /// Tasks that are not assigned to the node are skipped: after a backup was restored, a worker reports tasks that
    /// the store does not know, or has placed elsewhere, until it has received its assignments.
    /// </summary>
    /// <exception cref="WorkerConnectionException">The report could not be stored: send it again.</exception>
    public async Task PostAsync(TaskStatusReport report, CancellationToken ct)
    {
        var posted = new PendingReport(
            report with
            {
                Tasks = [.. report.Tasks.Select(task => TaskStatusRedactor.Redact(store.Current, cipher, task))],
            },
            new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
        );
        await _reports.Writer.WriteAsync(posted, ct);
        await posted.Stored.Task.WaitAsync(ct);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var answered = Task.CompletedTask;
        while (await _reports.Reader.WaitToReadAsync(stoppingToken))
        {
            var batch = new List<PendingReport>();
            while (_reports.Reader.TryRead(out var posted))
                batch.Add(posted);
            answered = AcknowledgeAsync(batch, await StoreAsync(batch, stoppingToken), stoppingToken);
        }

        await answered;
    }

    /// <returns>Completes when the reports are stored; meanwhile the next ones are prepared.</returns>
    private async Task<Task> StoreAsync(List<PendingReport> batch, CancellationToken ct)
    {
        try
        {
            var newest = batch
                .SelectMany(p => p.Report.Tasks.Select(t => (p.Report.NodeId, Task: t)))
                .GroupBy(t => (t.NodeId, t.Task.Id))
                .Select(g => g.Last())
                .ToList();
            var stored = new List<Task>();
            foreach (var chunk in newest.Chunk(store.Limits.Operations / 4))
                stored.Add(LogIgnoredAsync(await _updates.AddAsync(tx => Apply(tx, chunk), ct)));
            foreach (var report in batch.Select(p => p.Report))
            {
                foreach (var chunk in report.RemovedVolumes.Chunk(store.Limits.Operations / 4))
                    stored.Add(await _updates.AddAsync(tx => ForgetVolumes(tx, report.NodeId, chunk), ct));
            }

            return Task.WhenAll(stored);
        }
        catch (Exception ex)
        {
            return Task.FromException(ex);
        }
    }

    private async Task AcknowledgeAsync(List<PendingReport> batch, Task stored, CancellationToken ct)
    {
        try
        {
            await stored;
            batch.ForEach(p => p.Stored.TrySetResult());
        }
        catch (Exception ex) when (ex is StoreUnavailableException or StoreConflictException)
        {
            // The worker keeps reports that were not stored, and sends them again.
            LogNotStored(ex.Message);
            batch.ForEach(p => p.Stored.TrySetException(new WorkerConnectionException(ex.Message, ex)));
        }
        catch (Exception ex) when (!ct.IsCancellationRequested)
        {
            // Loop boundary: notify the reporting workers of the failure, or they would wait forever.
            LogFailed(ex);
            batch.ForEach(p =>
                p.Stored.TrySetException(
                    new WorkerConnectionException($"The status report could not be stored: {ex.Message}", ex)
                )
            );
        }
    }

    /// <returns>The reports that were ignored, because they would move a task back.</returns>
    internal IReadOnlyList<IgnoredReport> Apply(
        Transaction tx,
        (Model.Ids.NodeId NodeId, ReportedTaskStatus Task)[] reports
    )
    {
        var now = time.GetUtcNow();
        var ignored = new List<IgnoredReport>();
        var warnings = new EngineWarningDeduplicator(tx.Base);
        foreach (var (node, report) in reports)
        {
            if (tx.Find(report.Id) is not { } task || task.NodeId != node)
                continue;
            if (!tx.Allows(task, report.Observed.State))
            {
                ignored.Add(new IgnoredReport(task.Name, task.State, report.Observed.State));
                continue;
            }

            var process = tx.Base.Find(node)?.WorkerProcess;
            if (IsRepeated(task, report.Observed, process))
                continue;

            var next = ApplyStatus(task, report.Observed, now) with { ReportedBy = process };
            tx.Put(next);
            Pin(tx, task, report.Observed);
            AddRestartEvents(tx, task, next, now);
            if (CreateTransitionEvent(task, next, now) is { } clusterEvent)
                tx.AddEvent(clusterEvent);
            foreach (var warning in warnings.GetNewWarnings(next))
                tx.AddEvent(CreateEvent(next, EventType.TaskEngineWarned, $"Engine warning: {warning}", now));
        }

        return ignored;
    }

    // Workers repeat their last reports in every new session.
    private static bool IsRepeated(ServiceTask task, ObservedTaskStatus observed, string? process) =>
        task.ReportedBy == process && observed.At == task.Observed.At && observed.HasSameContent(task.Observed);

    private async Task LogIgnoredAsync(Task<IReadOnlyList<IgnoredReport>> stored)
    {
        foreach (var ignored in await stored)
            LogIllegal(ignored.Task, ignored.From, ignored.To);
    }

    internal static void ForgetVolumes(Transaction tx, Model.Ids.NodeId node, string[] removed)
    {
        foreach (var name in removed)
        {
            if (tx.State.FindVolume(name) is not { IsRemoved: true } volume)
                continue;
            // Not left to its stack, which may have been deployed again.
            if (volume.Nodes.All(other => other == node))
                tx.Remove(volume);
            else
                tx.Put(volume.RemoveNode(node));
        }

        // Otherwise the node would seem to keep the removed volumes until its next report.
        if (tx.State.Find(node) is { } reporter)
            tx.Put(reporter.RemoveVolumes([.. removed.Except(reporter.ForeignVolumes)]));
    }

    private static ServiceTask ApplyStatus(ServiceTask task, ObservedTaskStatus observed, DateTimeOffset now)
    {
        // Final states never change: later reports, perhaps after a restart and with less information, can only add
        // that the container is gone.
        if (task.HasEnded)
            return task with
            {
                Observed = task.Observed with
                {
                    IsContainerGone = task.Observed.IsContainerGone || observed.IsContainerGone,
                },
            };

        // A restarted worker no longer knows the engine's warnings, or the folders of a container that is gone.
        var next = task with
        {
            Observed = observed with
            {
                EngineWarnings =
                    observed.EngineWarnings.Count > 0 ? observed.EngineWarnings : task.Observed.EngineWarnings,
                LocalFolders = observed.LocalFolders ?? task.Observed.LocalFolders,
                Addresses = FilterAddresses(observed.Addresses),
            },
        };
        next = RestartRecorder.Apply(task, next, now);
        return next is { HasEnded: true, EndedAt: null } ? next with { EndedAt = now } : next;
    }

    // The addresses go into the rules and the DNS of all nodes, and into exported files. One node must not break those.
    private static IReadOnlyList<TaskAddress> FilterAddresses(IReadOnlyList<TaskAddress> reported) =>
        reported.All(IsValid) ? reported : [.. reported.Where(IsValid)];

    private static bool IsValid(TaskAddress address) =>
        IPAddress.TryParse(address.Address, out _)
        && address.Address.All(c => char.IsAsciiHexDigit(c) || c is '.' or ':');

    // The first worker that has the image determines what the tag stands for; from then on all nodes use this image.
    private static void Pin(Transaction tx, ServiceTask task, ObservedTaskStatus observed)
    {
        if (
            observed.ImageIdentity is not { } identity
            || tx.FindRevision(task.ServiceId, task.Revision) is not { } revision
        )
            return;
        if (revision.ImageIdentity == identity && revision.ImageContent is null && observed.ImageContent is { } content)
            tx.Put(revision with { ImageContent = content });
        if (revision.ImageIdentity is not null || tx.Base.Find(task.ServiceId) is { FileSpec.ImageByName: true })
            return;

        // Otherwise a single compromised node could decide what all others pull and run.
        if (
            !ImageReferenceParser.IsId(identity)
            && !ImageReferenceParser.HaveSameRepository(identity, revision.Container.Image)
        )
            return;
        tx.Put(
            revision with
            {
                PinnedImage = identity,
                IsLocalImage = !identity.Contains('@', StringComparison.Ordinal),
                ImageContent = observed.ImageContent,
            }
        );
    }

    private static ClusterEvent? CreateTransitionEvent(ServiceTask before, ServiceTask after, DateTimeOffset now)
    {
        if (before.HasEnded || (after.State == before.State && after.Observed.Health == before.Observed.Health))
            return null;
        var type = GetEventType(before, after);
        return type is null ? null : CreateEvent(after, type, after.Observed.Reason, now);
    }

    private static void AddRestartEvents(Transaction tx, ServiceTask before, ServiceTask after, DateTimeOffset now)
    {
        if (RestartRecorder.CountNew(before, after) is not (> 0 and var count))
            return;
        var exit = after.Observed.LocalRestarts!.LastExit;
        tx.AddEvent(
            CreateEvent(
                after,
                EventType.TaskRestarted,
                $"{exit} Its node restarted the container{(count == 1 ? "" : $" {count} times")}.",
                now
            )
        );
        if (after.IsCrashLooping && !before.IsCrashLooping)
            tx.AddEvent(
                CreateEvent(
                    after,
                    EventType.TaskCrashLoop,
                    $"It is in a crash loop: it was restarted {after.RestartsInARow} times in a row. {exit}",
                    now
                )
            );
    }

    private static ClusterEvent CreateEvent(ServiceTask task, string type, string message, DateTimeOffset now) =>
        new(now, type, $"{task.Name}: {message}")
        {
            Stack = task.Stack,
            Service = task.Service,
            TaskId = task.Id,
            NodeId = task.NodeId,
        };

    private static string? GetEventType(ServiceTask before, ServiceTask after)
    {
        if (after.IsInService && !before.IsInService)
            return EventType.TaskInService;
        if (after.State == TaskState.Running)
            return after.Observed.Health == TaskHealth.Unhealthy ? EventType.TaskUnhealthy : null;
        return after.HasEnded ? EventType.FromFinalState(after.State) : null;
    }

    [LoggerMessage(LogLevel.Warning, "Could not store status reports; the worker sends them again: {Reason}")]
    private partial void LogNotStored(string reason);

    [LoggerMessage(LogLevel.Error, "Could not store status reports; the worker sends them again")]
    private partial void LogFailed(Exception failure);

    [LoggerMessage(
        LogLevel.Warning,
        "Ignored a status report with an invalid state change of {Task} from {From} to {To}"
    )]
    private partial void LogIllegal(string task, TaskState from, TaskState to);

    internal sealed record IgnoredReport(string Task, TaskState From, TaskState To);

    private sealed record PendingReport(TaskStatusReport Report, TaskCompletionSource Stored);
}
