using System.Text.Json;
using Gantry.Model.Ids;
using Gantry.Model.NodeOperations;
using Gantry.Model.Nodes;
using Gantry.Model.Threading;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.NodeCalls;

/// <summary>
/// Runs commands on workers. Every failure is a <see cref="NodeOperationException"/> that names the node. It is transient
/// if the node was lost, or did not answer in time.
/// </summary>
/// <param name="open">Opens a stream to a worker, or throws <see cref="WorkerConnectionException"/>.</param>
internal sealed class NodeClient(
    StateStore store,
    Func<NodeId, CancellationToken, Task<Stream>> open,
    TimeProvider time
)
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The nodes that can be called, ordered by name.</summary>
    public IEnumerable<Node> ReadyNodes =>
        store
            .Current.Nodes.Where(node => node.State is NodeState.Ready)
            .OrderBy(node => node.Name, StringComparer.Ordinal);

    /// <summary>Returns the result of a command. Cancelling the call cancels the command.</summary>
    public Task<T> CallAsync<T>(NodeId node, NodeCommand<T> command, CancellationToken ct) =>
        CallAsync(node, command, onUpdate: _ => Task.CompletedTask, ct);

    /// <param name="onUpdate">Gets each line that the command prints, and its progress.</param>
    public Task<T> CallAsync<T>(
        NodeId node,
        NodeCommand<T> command,
        Func<NodeCommandResponse, Task> onUpdate,
        CancellationToken ct
    ) =>
        RunAsync(
            node,
            command,
            async token =>
            {
                await using var stream = await open(node, token);
                return (await SendAsync(node, stream, command, onUpdate, token)).ReadResult<T>();
            },
            ct
        );

    /// <summary>Calls nodes in parallel. The failure of one does not affect the others.</summary>
    public async Task<NodeResults<T>> CallAsync<T>(
        IEnumerable<Node> nodes,
        NodeCommand<T> command,
        CancellationToken ct
    )
    {
        var calls = nodes
            .OrderBy(node => node.Name, StringComparer.Ordinal)
            .Select(node => (node, CallAsync(node.Id, command, ct)))
            .ToList();
        var results = new NodeResults<T>([], []);
        foreach (var (node, call) in calls)
        {
            try
            {
                results.Answers.Add((node, await call));
            }
            catch (NodeOperationException ex)
            {
                results.Failures.Add((node, ex));
            }
        }

        return results;
    }

    /// <summary>Calls the ready nodes. The others count as failed, except those that have not connected yet.</summary>
    public async Task<NodeResults<T>> CallAllAsync<T>(NodeCommand<T> command, CancellationToken ct)
    {
        var others = store.Current.Nodes.Where(node => node.State is not (NodeState.Ready or NodeState.Unknown));
        var results = await CallAsync(ReadyNodes, command, ct);
        results.Failures.AddRange(others.Select(node => (node, CreateFailure(node.Id, "is not ready"))));
        return results;
    }

    /// <summary>Waits briefly until a node is ready, because a server that has just started has none.</summary>
    public Task WaitForReadyNodeAsync(CancellationToken ct) =>
        store.TryWaitUntilAsync(_ => ReadyNodes.Any(), ConnectTimeout, time, ct);

    /// <summary>Calls one ready node, after waiting briefly for one.</summary>
    public async Task<T> CallAnyAsync<T>(NodeCommand<T> command, CancellationToken ct)
    {
        await WaitForReadyNodeAsync(ct);
        var node = ReadyNodes.FirstOrDefault()
            ?? throw new NodeOperationException("No node is ready. Run 'gantry node ls' to see why.")
            {
                IsTransient = true,
            };
        return await CallAsync(node.Id, command, ct);
    }

    /// <summary>Returns the stream of a command that the worker has accepted. It ends with the worker's session.</summary>
    public Task<Stream> OpenAsync(NodeId node, StreamCommand command, CancellationToken ct) =>
        RunAsync(
            node,
            command,
            async token =>
            {
                var stream = await open(node, token);
                try
                {
                    await SendAsync(node, stream, command, onUpdate: _ => Task.CompletedTask, token);
                    return stream;
                }
                catch
                {
                    await stream.DisposeAsync();
                    throw;
                }
            },
            ct
        );

    /// <summary>Starts a command that sends or receives content.</summary>
    public async Task<NodeTransfer> OpenTransferAsync(NodeId node, StreamCommand command, CancellationToken ct) =>
        new(await OpenAsync(node, command, ct), store.Current.GetNodeName(node), time);

    private async Task<NodeCommandResponse> SendAsync(
        NodeId node,
        Stream stream,
        NodeCommand command,
        Func<NodeCommandResponse, Task> onUpdate,
        CancellationToken ct
    )
    {
        await stream.WriteFrameAsync(JsonWithoutDefaults.WriteBytes(command), ct);
        while (true)
        {
            var response = JsonWithoutDefaults.Read<NodeCommandResponse>(await stream.ReadFrameAsync(ct));
            if (response.Problem is { } problem)
                throw new NodeOperationException($"Node {store.Current.GetNodeName(node)}: {problem}")
                {
                    Reason = problem,
                    IsTransient = response.IsTransient,
                    IsRefused = response.IsRefused,
                };
            if (response is { Output: null, Progress: null })
                return response;

            await onUpdate(response);
        }
    }

    private async Task<T> RunAsync<T>(
        NodeId node,
        NodeCommand command,
        Func<CancellationToken, Task<T>> call,
        CancellationToken ct
    )
    {
        using var callCts = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var lost = CancelWhenLostAsync();
        try
        {
            callCts.Token.ThrowIfCancellationRequested();
            return await TimeoutRunner.RunAsync(command.GetTimeout(), time, call, callCts.Token);
        }
        catch (WorkerConnectionException ex)
        {
            throw new NodeOperationException(ex.Message, ex) { IsTransient = true };
        }
        catch (TimeoutException)
        {
            throw CreateFailure(node, $"did not respond within {command.GetTimeout().TotalSeconds:0} s");
        }
        catch (JsonException ex)
        {
            throw CreateFailure(node, $"sent an invalid response ({ex.Message})");
        }
        catch (Exception ex) when (ex is IOException or OperationCanceledException)
        {
            ct.ThrowIfCancellationRequested();
            throw CreateFailure(node, "is unreachable");
        }
        finally
        {
            await callCts.CancelAsync();
            await lost.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        // A machine that loses power does not close its connection.
        async Task CancelWhenLostAsync()
        {
            await store.WaitUntilAsync(state => state.Find(node) is null or { State: NodeState.Down }, callCts.Token);
            await callCts.CancelAsync();
        }
    }

    private NodeOperationException CreateFailure(NodeId node, string problem) =>
        new($"Node {store.Current.GetNodeName(node)} {problem}. Check its state with 'gantry node ls'.")
        {
            IsTransient = true,
        };
}
