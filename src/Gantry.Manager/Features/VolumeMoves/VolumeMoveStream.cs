using Gantry.Model.NodeOperations;
using Gantry.Model.Wire;

namespace Gantry.Manager.Features.VolumeMoves;

/// <summary>
/// A stream to one worker of a move. Every failure is a <see cref="NodeOperationException"/> that names the node.
/// </summary>
internal sealed class VolumeMoveStream(Stream stream, string node) : IAsyncDisposable
{
    public Stream Stream => stream;

    /// <summary>Reads a result, and throws if the worker reports a problem.</summary>
    public async Task<VolumeOperationResult> ReadResultAsync(CancellationToken ct)
    {
        var result = await GuardAsync(() => stream.ReadMessageAsync<VolumeOperationResult>(ct));
        return result.Problem is null
            ? result
            : throw new NodeOperationException($"Node {node} reports: {result.Problem}");
    }

    /// <summary>Runs a call that uses <see cref="Stream"/>.</summary>
    public async Task<T> GuardAsync<T>(Func<Task<T>> call)
    {
        try
        {
            return await call();
        }
        catch (Exception ex) when (ex is WorkerConnectionException or IOException or InvalidOperationException)
        {
            throw new NodeOperationException($"The connection to node {node} was lost.", ex) { IsTransient = true };
        }
    }

    /// <inheritdoc cref="GuardAsync{T}"/>
    public Task GuardAsync(Func<Task> call) =>
        GuardAsync(async () =>
        {
            await call();
            return true;
        });

    public ValueTask DisposeAsync() => stream.DisposeAsync();
}
