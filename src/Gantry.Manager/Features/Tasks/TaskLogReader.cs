using System.Runtime.CompilerServices;
using System.Text.Json;
using Gantry.Manager.Changes;
using Gantry.Manager.NodeCalls;
using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.NodeOperations;
using Gantry.Model.Tasks;
using Gantry.Wire;

namespace Gantry.Manager.Features.Tasks;

/// <summary>Reads the output of one task; its worker gets it from the engine.</summary>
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

        await using var stream = await nodeClient.OpenAsync(node, new NodeCommand.ReadLogs(task.Id, options), ct);
        using var reader = new StreamReader(stream);
        while (await reader.ReadLineAsync(ct) is { } text)
        {
            if (text.Length > 0 && Parse(text) is { } line)
                yield return line with
                {
                    Task = name,
                };
        }
    }

    private static LogLine? Parse(string text)
    {
        try
        {
            return JsonSerializer.Deserialize(text, ApiJsonContext.Default.LogLine);
        }
        catch (JsonException ex)
        {
            throw new IOException("The connection to the worker was interrupted.", ex);
        }
    }
}
