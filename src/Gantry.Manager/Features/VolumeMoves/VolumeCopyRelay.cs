using Gantry.Manager.NodeCalls;
using Gantry.Model.NodeOperations;
using Gantry.Model.Volumes;
using Gantry.Model.Wire;

namespace Gantry.Manager.Features.VolumeMoves;

/// <summary>Passes one volume from the source of a move to its target, see <see cref="VolumeCopyPass"/>.</summary>
internal sealed class VolumeCopyRelay : IAsyncDisposable
{
    private readonly byte[] _buffer = new byte[1 << 18];
    private NodeTransfer? _source;
    private NodeTransfer? _target;

    /// <summary>The warning in the target's last result; null if there is none.</summary>
    public string? Warning { get; private set; }

    /// <exception cref="NodeOperationException">A worker cannot be reached, or refuses.</exception>
    public async Task ConnectAsync(
        NodeClient nodeClient,
        VolumeMove move,
        VolumeSpec volume,
        long requiredBytes,
        CancellationToken ct
    )
    {
        _source = await nodeClient.OpenTransferAsync(move.From, new NodeCommand.SendVolumeCopy(volume.Name), ct);
        await ExpectSuccessAsync(_source, ct);
        _target = await nodeClient.OpenTransferAsync(
            move.To,
            new NodeCommand.ReceiveVolumeCopy(volume, requiredBytes),
            ct
        );
        await ExpectSuccessAsync(_target, ct);
    }

    /// <summary>Returns when the target has the pass on its disk.</summary>
    /// <param name="progress">Called with the length of each block.</param>
    /// <exception cref="NodeOperationException">A worker was lost, or reports a problem.</exception>
    public async Task CopyPassAsync(bool isFinal, Func<int, CancellationToken, Task> progress, CancellationToken ct)
    {
        var (source, target) =
            _source is not null && _target is not null
                ? (_source, _target)
                : throw new InvalidOperationException("Not connected.");
        await source.WriteMessageAsync(new VolumeCopyPass(isFinal), ct);
        var result = await target.SendAsync<VolumeOperationResult>(CopyAsync, ct);
        ThrowIfFailed(target, result);
        Warning = result.Warning;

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

    private static async Task ExpectSuccessAsync(NodeTransfer worker, CancellationToken ct) =>
        ThrowIfFailed(worker, await worker.ReadMessageAsync<VolumeOperationResult>(ct));

    private static void ThrowIfFailed(NodeTransfer worker, VolumeOperationResult result)
    {
        if (result.Problem is { } problem)
            throw new NodeOperationException($"Node {worker.NodeName} reports: {problem}");
    }
}
