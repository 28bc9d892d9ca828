using Gantry.Model.Api;
using Gantry.Model.Tasks;
using Gantry.Model.Threading;
using Gantry.Wire;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Docker.Wire;
using Microsoft.Extensions.Logging;

namespace Gantry.Worker.ContainerLogs;

/// <summary>Saves the log of a stopped container before it is removed.</summary>
internal sealed partial class ContainerLogSaver(
    IEngine engine,
    KeptLogStore store,
    TimeProvider time,
    ILogger<ContainerLogSaver> log
)
{
    private const int EndLines = 1_000;
    private const int ShortIdLength = 12;
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan EndTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Idempotent. If the log cannot be read or written, this records a gap and returns.</summary>
    /// <param name="task">Null if only the container's labels say whose it is.</param>
    /// <exception cref="EngineException">The container cannot be inspected.</exception>
    public async Task SaveAsync(string containerId, AssignedTask? task, CancellationToken ct)
    {
        if (!store.Retention.IsEnabled)
            return;
        var container = await engine.Containers.InspectAsync(containerId, ct);
        var owner = task is null ? GantryObjectLabels.FindLogOwner(container.Config.Labels) : LogOwner.FromTask(task);
        if (owner is null || container is { HostConfig.LogConfig.Type: "none" } or { State.StartedAt.Year: 1 })
            return;

        var now = time.GetUtcNow();
        var end = container.State.FinishedAt < container.Created ? now : container.State.FinishedAt;
        var kept = new KeptLog(owner, container.Id[..ShortIdLength], now, container.Created, end, Lines: 0);
        try
        {
            await WriteAsync(container, kept, ct);
        }
        catch (Exception ex) when (!ct.IsCancellationRequested)
        {
            // Boundary: whatever the cause, the container must still be removed.
            LogNotSaved(container.Name.TrimStart('/'), ex.Message);
            store.AddGap(kept);
        }
    }

    private async Task WriteAsync(ContainerDetails container, KeptLog kept, CancellationToken ct)
    {
        var maxBytes = Math.Min(store.Retention.ServiceBytes, store.GetBudget());
        var draft = store.CreateDraftPath();
        using var file = new KeptLogFile(draft);
        if (await CopyAsync(new TaskLogOptions(), maxBytes / 2, ReadTimeout) is { } gap)
        {
            // The cause of a crash is at the end.
            file.Write(gap);
            if (
                await CopyAsync(new TaskLogOptions(Since: gap.At.AddTicks(1), Tail: EndLines), maxBytes, EndTimeout)
                    is { } rest
                && rest != gap
            )
                file.Write(rest);
        }

        file.Complete();
        if (file.Lines > 0)
            store.Add(
                kept with
                {
                    First = file.First < kept.First ? file.First : kept.First,
                    Last = file.Last,
                    Lines = file.Lines,
                },
                draft
            );

        async Task<LogLine?> CopyAsync(TaskLogOptions options, long limit, TimeSpan timeout)
        {
            var reader = new EngineLogReader(engine, container, name: "", time, line =>
            {
                if (limit == 0)
                    throw new IOException("The disk is full.");
                file.Write(line);
                return file.Bytes <= limit
                    ? ValueTask.CompletedTask
                    : throw new InvalidDataException("It is larger than the space for kept logs.");
            });
            try
            {
                return await TimeoutRunner.RunAsync<LogLine?>(
                    timeout,
                    time,
                    async token =>
                    {
                        await reader.ReadAsync(options, token);
                        return null;
                    },
                    ct
                );
            }
            catch (Exception ex) when (ex is EngineException or TimeoutException or InvalidDataException)
            {
                return CreateGap(file.Lines > 0 ? file.Last : kept.First, ex);
            }
        }
    }

    private static LogLine CreateGap(DateTimeOffset at, Exception cause) =>
        LogLine.CreateGap(
            "",
            at,
            cause is InvalidDataException ? LogLine.Discarded : LogLine.Damaged,
            $"A part of the log after {at:u} was not saved. {cause.Message.ReplaceLineEndings(" ")}"
        );

    [LoggerMessage(LogLevel.Warning, "Container {Container} is removed without saving its log: {Reason}")]
    private partial void LogNotSaved(string container, string reason);
}
