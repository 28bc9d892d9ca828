using System.Net.WebSockets;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Host.Files;
using Gantry.Wire;

namespace Gantry.Cli.Client;

/// <summary>
/// Copies the content of volumes from the cluster to a file and back, and compares its checksum on the way.
/// </summary>
internal sealed class VolumeBackupClient(ApiClient api)
{
    private const int BlockBytes = 128 * 1024;

    /// <param name="node">The node to read from, or null for the only node that has the volume.</param>
    /// <param name="maxPause">How long the containers that use the volume may be paused; null for no pause.</param>
    /// <param name="warn">Is told if they stay paused until the backup is stored.</param>
    /// <exception cref="CliException">The copy is missing or incomplete.</exception>
    public async Task BackUpAsync(
        string volume,
        string? node,
        TimeSpan? maxPause,
        Action<string> warn,
        Stream to,
        CancellationToken ct
    )
    {
        var request = VolumeApi.BackUp.Bind(volume).WithQuery("node", node);
        if (maxPause is { } limit)
            request = request.WithQuery("pause", true).WithQuery("maxPause", $"{limit.TotalMilliseconds:0}ms");
        await using var answer = await api.OpenAsync(request, ct);
        if (answer.FindHeader(VolumeOperationResult.WarningHeader) is { } warning)
            warn(Uri.UnescapeDataString(warning));
        try
        {
            await VolumeArchiveChecksum.VerifyAsync(answer.Body, to, ct);
        }
        catch (Exception ex) when (ex is InvalidDataException or IOException)
        {
            throw new CliException(
                ExitCode.Error,
                $"The backup of volume {volume} is incomplete, because the connection was lost or Docker failed{(maxPause is null ? "" : ", or the pause ended early")}.",
                "Check the nodes with 'gantry node ls', then retry.",
                ex
            );
        }
    }

    /// <inheritdoc cref="BackUpAsync"/>
    /// <param name="from">
    /// An archive that <see cref="BackUpAsync"/> wrote. The node checks it before it changes anything.
    /// </param>
    /// <returns>The name of the node that has the copy, and whether it is a stale one.</returns>
    public async Task<VolumeOperationResult> RestoreAsync(
        string volume,
        string? node,
        bool isForced,
        Stream from,
        CancellationToken ct
    )
    {
        var request = VolumeApi.Restore.Bind(volume).WithQuery("node", node).WithQuery("force", isForced);
        using var socket = await api.ConnectWebSocketAsync(request, VolumeOperationResult.Protocol, ct);
        await using var stream = WebSocketStream.Create(socket, WebSocketMessageType.Binary);
        try
        {
            var result = await ExchangeAsync(from, stream, ct);
            return result.Problem is null
                ? result
                : throw new CliException(
                    ExitCode.Error,
                    $"Node {result.Node} could not restore volume {volume}: {result.Problem}",
                    result.Warning
                );
        }
        catch (OperationCanceledException ex) when (ct.IsCancellationRequested)
        {
            throw new CliException(
                ExitCode.Interrupted,
                $"Interrupted. If the node has received the whole archive, it replaces the data of volume {volume} all the same.",
                "See whether it has, with 'gantry volume ls' and: gantry events --filter type=volume.restored",
                ex
            );
        }
        catch (Exception ex) when (ex is WorkerConnectionException or WebSocketException or IOException)
        {
            throw new CliException(
                ExitCode.Unreachable,
                $"Restoring volume {volume} failed: {ex.Message}",
                "Check the nodes with 'gantry node ls', then retry. The volume may be partly restored; if so, no task starts on it, and 'gantry volume ls' says so.",
                ex
            );
        }
    }

    private static async Task<VolumeOperationResult> ExchangeAsync(Stream from, Stream stream, CancellationToken ct)
    {
        var receiving = stream.ReadMessageAsync<VolumeOperationResult>(ct);
        var sending = SendAsync(from, stream, ct);

        // A refusal arrives before the upload ends. Do not wait for the rest: standard input may never end.
        if (await Task.WhenAny(receiving, sending) == sending)
            await sending;
        return await receiving;
    }

    private static async Task SendAsync(Stream from, Stream to, CancellationToken ct)
    {
        var blocks = new ChunkedStreamWriter(to);
        var buffer = new byte[BlockBytes];
        while (await ReadAsync(from, buffer, ct) is > 0 and var count)
            await blocks.WriteAsync(buffer.AsMemory(0, count), ct);
        await blocks.EndAsync(ct);
    }

    private static async Task<int> ReadAsync(Stream backup, Memory<byte> buffer, CancellationToken ct)
    {
        try
        {
            return await backup.ReadAsync(buffer, ct);
        }
        catch (IOException ex)
        {
            throw new CliException(ExitCode.Error, $"Cannot read the backup: {ex.Message}", cause: ex);
        }
    }
}
