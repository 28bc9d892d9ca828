using Gantry.Manager.NodeCalls;
using Gantry.Model.Ids;
using Gantry.Model.NodeOperations;
using Gantry.Wire;

namespace Gantry.Manager.Features.Data.Backups;

/// <summary>Takes all nodes through the steps of a <see cref="NodeCommand.HoldSnapshot"/> together.</summary>
/// <remarks>A step throws <see cref="NodeOperationException"/> if it has failed on any node, after all have ended it.</remarks>
internal sealed class SnapshotSession(NodeClient client) : IDisposable
{
    private readonly List<NodeTransfer> _nodes = [];

    /// <summary>Copies the volumes while their containers run.</summary>
    public async Task PrepareAsync(
        IEnumerable<(NodeId Node, NodeCommand.HoldSnapshot Command)> commands,
        CancellationToken ct
    )
    {
        try
        {
            foreach (var (node, command) in commands)
                _nodes.Add(await client.OpenTransferAsync(node, command, ct));
        }
        finally
        {
            // A result that is left unread would pass for that of the release.
            await Task.WhenAll(_nodes.Select(node => ReadResultAsync(node, ct)));
        }

        await StepAsync(NodeCommand.HoldSnapshot.Continue, ct);
    }

    /// <summary>Completes the copies. No node resumes its containers before all have paused theirs.</summary>
    public async Task TakeAsync(CancellationToken ct)
    {
        await StepAsync(NodeCommand.HoldSnapshot.Continue, ct);
        await StepAsync(NodeCommand.HoldSnapshot.Continue, ct);
    }

    /// <summary>Waits until the nodes that still answer have deleted their copies, and unlocked the volumes.</summary>
    public async Task ReleaseAsync(CancellationToken ct)
    {
        await StepAsync(NodeCommand.HoldSnapshot.Release, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Dispose();
    }

    public void Dispose()
    {
        _nodes.ForEach(node => node.Dispose());
        _nodes.Clear();
    }

    private static async Task ReadResultAsync(NodeTransfer node, CancellationToken ct)
    {
        if (await node.ReadMessageAsync<VolumeOperationResult>(ct) is { Problem: { } problem })
            throw new NodeOperationException($"Node {node.NodeName}: {problem}");
    }

    private Task StepAsync(byte signal, CancellationToken ct) =>
        Task.WhenAll(
            _nodes.Select(async node =>
            {
                await node.WriteAsync(new[] { signal }, ct);
                await ReadResultAsync(node, ct);
            })
        );
}
