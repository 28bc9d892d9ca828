using Gantry.Host.Processes;
using Gantry.Manager.NodeCalls;
using Gantry.Model.Ids;
using Gantry.Model.NodeOperations;
using Gantry.Wire;

namespace Gantry.Manager.Features.Data.VolumeMoves;

/// <summary>Passes volumes from the source of a move or a sync to its target, see <see cref="VolumeCopyPass"/>.</summary>
internal sealed class VolumeCopyRelay : IAsyncDisposable
{
    /// <summary>After a pass that sends less than this, the next one is short enough to stop or pause the services for it.</summary>
    private const long SmallPassBytes = 32 << 20;

    /// <summary>A volume that changes faster than it is copied never has a small pass.</summary>
    private const int MaxLivePasses = 4;

    private readonly byte[] _buffer = new byte[1 << 18];
    private NodeTransfer? _source;
    private NodeTransfer? _target;

    /// <summary>The warning in the target's last result; null if there is none.</summary>
    public string? Warning { get; private set; }

    /// <summary>Whether only the changes since the last sync of a standby copy are sent.</summary>
    public bool IsIncremental { get; private set; }

    /// <param name="receive">Creates the target's command, once <see cref="IsIncremental"/> is known.</param>
    /// <exception cref="NodeOperationException">A worker cannot be reached, or refuses.</exception>
    public async Task ConnectAsync(
        NodeClient nodeClient,
        (NodeId From, NodeId To) nodes,
        NodeCommand.SendVolumeCopy send,
        Func<StreamCommand> receive,
        CancellationToken ct
    )
    {
        _source = await nodeClient.OpenTransferAsync(nodes.From, send, ct);
        IsIncremental = (await ExpectSuccessAsync(_source, ct)).IsIncremental;
        _target = await nodeClient.OpenTransferAsync(nodes.To, receive(), ct);
        await ExpectSuccessAsync(_target, ct);
    }

    /// <summary>Repeats a pass while the services run, until little is left.</summary>
    /// <param name="copyPass">Returns the bytes that it has sent.</param>
    public static async Task CopyAheadAsync(Func<Task<long>> copyPass)
    {
        for (var pass = 1; pass <= MaxLivePasses && await copyPass() >= SmallPassBytes; pass++)
            Failpoint.Hit("move.manager-copy");
    }

    /// <summary>Returns when the target has the pass on its disk.</summary>
    /// <param name="progress">Called with the length of each block.</param>
    /// <returns>The bytes that were sent.</returns>
    /// <exception cref="NodeOperationException">A worker was lost, or reports a problem.</exception>
    public async Task<long> CopyPassAsync(
        bool isFinal,
        Func<int, CancellationToken, Task>? progress,
        CancellationToken ct
    )
    {
        var (source, target) =
            _source is not null && _target is not null
                ? (_source, _target)
                : throw new InvalidOperationException("Not connected.");
        await source.WriteMessageAsync(new VolumeCopyPass(isFinal), ct);
        long bytes = 0;
        var result = await target.SendAsync<VolumeOperationResult>(CopyAsync, ct);
        Warning = ThrowIfFailed(target, result).Warning;
        return bytes;

        async Task CopyAsync(Stream to, CancellationToken token)
        {
            var from = new ChunkedStreamReader(source);
            while (
                await from.ReadAtLeastAsync(_buffer, _buffer.Length, throwOnEndOfStream: false, token)
                    is > 0
                        and var count
            )
            {
                await to.WriteAsync(_buffer.AsMemory(0, count), token);
                bytes += count;
                if (progress is not null)
                    await progress(count, token);
            }

            // The target treats the pass as complete only after the source has confirmed it.
            await ExpectSuccessAsync(source, token);
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_source is not null)
            await _source.DisposeAsync();
        if (_target is not null)
            await _target.DisposeAsync();
    }

    private static async Task<VolumeOperationResult> ExpectSuccessAsync(NodeTransfer worker, CancellationToken ct) =>
        ThrowIfFailed(worker, await worker.ReadMessageAsync<VolumeOperationResult>(ct));

    private static VolumeOperationResult ThrowIfFailed(NodeTransfer worker, VolumeOperationResult result) =>
        result.Problem is { } problem
            ? throw new NodeOperationException($"Node {worker.NodeName} reports: {problem}")
            : result;
}
