using System.Text;
using System.Text.Json;
using Gantry.Backup;
using Gantry.Manager.Operations;
using Gantry.Model.Api;
using Gantry.Model.Tasks;
using Gantry.Model.Wire;

namespace Gantry.Manager.Features.Backups;

/// <summary>Runs the command of <c>x-gantry.backup</c> in a task's container.</summary>
internal static class BackupCommandRunner
{
    private const int MaxErrorLength = 500;

    /// <exception cref="BackupException">The command has failed.</exception>
    /// <exception cref="WorkerConnectionException">The task's node cannot be reached.</exception>
    public static async Task RunAsync(
        WorkerStreamOpener streams,
        ServiceTask task,
        IReadOnlyList<string> command,
        CancellationToken ct
    )
    {
        await using var worker = await streams.OpenAsync(
            task.NodeId!.Value,
            id => new WorkerStreamRequest(id, WorkerStreamType.Exec, task.Id),
            ct
        );
        var start = JsonSerializer.SerializeToUtf8Bytes(
            new ExecControlMessage(new ExecRequest(command)),
            ApiJsonContext.Default.ExecControlMessage
        );
        await new ExecFrame(ExecChannel.Control, start).WriteToAsync(worker, ct);

        // Standard output is dropped: it may be the dump itself, which must not end up in an event.
        var errors = "";
        while (await ExecFrame.ReadFromAsync(worker, ct) is { } frame)
        {
            if (frame.Channel == ExecChannel.Stderr)
                errors = string.Concat((errors + Encoding.UTF8.GetString(frame.Payload.Span)).TakeLast(MaxErrorLength));
            if (frame.Channel != ExecChannel.Control)
                continue;
            var result = JsonSerializer.Deserialize(frame.Payload.Span, ApiJsonContext.Default.ExecControlMessage)!;
            if (result.ExitCode == 0)
                return;
            var reason = result.Error ?? $"exit code {result.ExitCode}. {errors.ReplaceLineEndings(" ")}";
            throw new BackupException($"The backup command failed in {task.Name}: {reason.Trim()}");
        }

        throw new BackupException($"The connection to {task.Name} was lost while the command ran.");
    }
}
