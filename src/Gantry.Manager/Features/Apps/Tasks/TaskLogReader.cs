using System.Runtime.CompilerServices;
using System.Text.Json;
using Gantry.Host.Streams;
using Gantry.Manager.Changes;
using Gantry.Manager.NodeCalls;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.NodeOperations;
using Gantry.Model.Tasks;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Features.Apps.Tasks;

/// <summary>Reads the output of tasks from their workers.</summary>
internal sealed class TaskLogReader(StateStore store, NodeClient nodeClient)
{
    /// <summary>Whether there is a container whose output can be read.</summary>
    public static bool HasOutput(ServiceTask task) =>
        task is { NodeId: not null, State: >= TaskState.Starting, Observed.IsContainerGone: false };

    /// <exception cref="NodeOperationException">The task's worker cannot be reached.</exception>
    /// <exception cref="IOException">The connection to the task's worker was interrupted within a line.</exception>
    public async IAsyncEnumerable<LogLine> ReadAsync(
        ServiceTask task,
        TaskLogOptions options,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        var name = TaskSlotQueries.GetName(store.Current, task);
        if (task.NodeId is not { } node)
            yield break;

        await foreach (var line in ReadLinesAsync(node, new NodeCommand.ReadLogs(task.Id, options), ct))
            yield return line with
            {
                Task = name,
            };
    }

    /// <summary>Reads the logs that a node has kept of removed containers.</summary>
    /// <param name="except">The tasks that are read with <see cref="ReadAsync"/>.</param>
    /// <inheritdoc cref="ReadAsync" path="/exception"/>
    public IAsyncEnumerable<LogLine> ReadKeptAsync(
        NodeId node,
        LogSelector selector,
        IEnumerable<ServiceTask> except,
        TaskLogOptions options,
        CancellationToken ct
    ) =>
        ReadLinesAsync(
            node,
            new NodeCommand.ReadKeptLogs(
                selector,
                [.. except.Where(task => task.NodeId == node).Select(task => task.Id)],
                store.Current.GetNodeName(node),
                options
            ),
            ct
        );

    private async IAsyncEnumerable<LogLine> ReadLinesAsync(
        NodeId node,
        StreamCommand command,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        await using var stream = await nodeClient.OpenAsync(node, command, ct);
        await foreach (var lines in stream.ReadLinesAsync(Parse, ct))
        {
            foreach (var line in lines)
                yield return line;
        }
    }

    private static LogLine Parse(ReadOnlySpan<byte> line)
    {
        try
        {
            return LogLineFormat.Read(line);
        }
        catch (JsonException ex)
        {
            throw new IOException("The connection to the worker was interrupted.", ex);
        }
    }
}
