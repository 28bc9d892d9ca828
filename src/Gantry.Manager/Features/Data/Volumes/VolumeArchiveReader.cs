using Gantry.Manager.NodeCalls;
using Gantry.Manager.Transport;
using Gantry.Model.Ids;
using Gantry.Model.NodeOperations;
using Gantry.Wire;

namespace Gantry.Manager.Features.Data.Volumes;

/// <summary>Reads a worker's response to <see cref="NodeCommand.SendVolumes"/>: one archive for each volume, in order.</summary>
internal sealed class VolumeArchiveReader(NodeTransfer worker, IReadOnlyList<string> volumes) : IAsyncDisposable
{
    /// <summary>Why the containers stay paused until the archives are read; null if they do not.</summary>
    public string? Warning { get; private set; }

    /// <summary>Asks a node for the content of volumes, and returns when it begins to send.</summary>
    /// <exception cref="ApiProblemException">The node refuses, or has failed.</exception>
    /// <exception cref="NodeOperationException">The node cannot be reached.</exception>
    public static async Task<VolumeArchiveReader> OpenAsync(
        NodeClient nodeClient,
        NodeId node,
        NodeCommand.SendVolumes command,
        CancellationToken ct
    )
    {
        var reader = new VolumeArchiveReader(await nodeClient.OpenTransferAsync(node, command, ct), command.Names);
        try
        {
            reader.Warning = (await reader.ReadResultAsync(ct)).Warning;
            return reader;
        }
        catch
        {
            await reader.DisposeAsync();
            throw;
        }
    }

    /// <summary>Returns when the worker has confirmed the archive.</summary>
    /// <param name="read">Reads the archive to its end.</param>
    /// <inheritdoc cref="OpenAsync" path="/exception"/>
    public async Task ReadNextAsync(Func<Stream, Task> read, CancellationToken ct)
    {
        try
        {
            await read(new ChunkedStreamReader(worker));
        }
        catch (InvalidDataException)
        {
            // The worker says why the archive is incomplete.
            await ReadResultAsync(ct);
            throw;
        }

        await ReadResultAsync(ct);
    }

    public ValueTask DisposeAsync() => worker.DisposeAsync();

    private async Task<VolumeOperationResult> ReadResultAsync(CancellationToken ct)
    {
        var result = await worker.ReadMessageAsync<VolumeOperationResult>(ct);
        return result.Problem is { } problem
            ? throw ApiProblemFactory.CreateRefused(
                $"Node {worker.NodeName} cannot read volume {string.Join(", ", volumes)}: {problem}"
            )
            : result;
    }
}
