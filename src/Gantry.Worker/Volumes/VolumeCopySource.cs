using System.Collections.Concurrent;
using Gantry.Host.Files;
using Gantry.Host.Processes;
using Gantry.Model.Nodes;
using Gantry.Model.Volumes;
using Gantry.Wire;
using Gantry.Worker.Volumes.Files;

namespace Gantry.Worker.Volumes;

/// <summary>Sends volumes to the target of a move or to their standby copies, see <see cref="VolumeCopyPass"/>.</summary>
/// <param name="workFolder">Holds the final pass of a sync, so that the pause does not depend on the network.</param>
internal sealed class VolumeCopySource(
    NodeVolumeProvisioner volumes,
    ContainerPauser pauser,
    string workFolder,
    TimeProvider time
)
{
    /// <summary>What the standby copies have: the last sync that a target has confirmed, and the one after it.</summary>
    private readonly ConcurrentDictionary<(string Volume, DateTimeOffset? SyncedAt), FolderSyncSender> _synced = new();

    /// <inheritdoc cref="NodeCommand.GetLineages"/>
    public async Task<IReadOnlyList<string>> GetLineagesAsync(IReadOnlyList<string> names, CancellationToken ct) =>
        Array.ConvertAll(await GetFoldersAsync(names, ct), folder =>
            folder.ReadMarker()?.Lineage
            ?? throw new InvalidDataException(
                $"The node has not marked its copy in {folder.ParentPath} yet. Check that its disk has space."
            )
        );

    public async Task RunAsync(NodeCommand.SendVolumeCopy command, Stream stream, CancellationToken ct)
    {
        // A sync runs every minute, and must not get in the way of a backup or a restore.
        var (names, isSync) = (command.GetNames(), command.SyncedAt is not null);
        var problem = await volumes.Transfers.TryRunAsync(
            isSync ? [.. names.Select(VolumeStandby.GetName)] : names,
            async () =>
            {
                var isIncremental = names.All(name => _synced.ContainsKey((name, command.Since)));
                var senders = names
                    .Index()
                    .ToDictionary(
                        volume => volume.Item,
                        volume =>
                            isIncremental
                                ? _synced[(volume.Item, command.Since)]
                                    .ForkWithout(command.Damaged?[volume.Index] ?? [])
                                : null
                    );
                foreach (
                    var key in _synced.Keys.Where(key => names.Contains(key.Volume) && key.SyncedAt != command.Since)
                )
                    _synced.TryRemove(key, out _);
                await GetFoldersAsync(names, ct);
                await ThrowIfUsedAsync(isSync ? [] : names, allowsTasks: true, ct);
                for (var isFinal = false; !isFinal; )
                {
                    await stream.WriteMessageAsync(new VolumeOperationResult { IsIncremental = isIncremental }, ct);
                    isFinal = (await stream.ReadMessageAsync<VolumeCopyPass>(ct)).IsFinal;
                    await SendPassAsync(command, senders, isFinal, stream, ct);
                }

                foreach (var name in isSync ? names : [])
                    _synced[(name, command.SyncedAt)] = senders[name]!;
            }
        );
        await stream.WriteMessageAsync(new VolumeOperationResult(problem), ct);
    }

    private async Task SendPassAsync(
        NodeCommand.SendVolumeCopy command,
        Dictionary<string, FolderSyncSender?> senders,
        bool isFinal,
        Stream stream,
        CancellationToken ct
    )
    {
        var (names, blocks) = (command.GetNames(), new ChunkedStreamWriter(stream));
        try
        {
            Failpoint.Hit(isFinal ? "move.source-final" : "move.source-copy");
            if (!isFinal || command.MaxPause is null)
            {
                await ThrowIfUsedAsync(isFinal ? names : [], allowsTasks: false, ct);
                await WritePassAsync(blocks, ct);
                await ThrowIfUsedAsync(isFinal ? names : [], allowsTasks: false, ct);
                return;
            }

            using var folder = new ScratchFolder(workFolder);
            await using var file = File.Create(folder.DataPath);
            var spool = new DiskReserveStream(file, new DriveInfo(folder.Path), DiskBudget.Deploy);
            await pauser.RunAsync(names, command.MaxPause, pause => WritePassAsync(spool, pause.Ended), ct);
            file.Position = 0;
            await file.CopyToAsync(blocks, ct);
        }
        finally
        {
            // End the blocks even after a failure, whose reason follows the blocks.
            await blocks.EndAsync(ct);
        }

        async Task WritePassAsync(Stream to, CancellationToken token)
        {
            // Opened for each pass, because a restore may have replaced the folder.
            foreach (var (name, folder) in names.Zip(await GetFoldersAsync(names, token)))
            {
                using var root = folder.OpenData();
                var sender = senders[name] = senders[name]?.Fork(root) ?? new FolderSyncSender(root, time);
                await BlockingStream.RunAsync(
                    to,
                    pass => sender.SendPass(new BinaryWriter(pass), isFinal, token),
                    token
                );
            }

            // A restore may have begun meanwhile.
            await GetFoldersAsync(names, token);
        }
    }

    private async Task<VolumeFolder[]> GetFoldersAsync(IReadOnlyList<string> names, CancellationToken ct) =>
        await Task.WhenAll(names.Select(async name => VolumeFolder.GetPlain(await volumes.GetCurrentAsync(name, ct))));

    private Task ThrowIfUsedAsync(IReadOnlyList<string> names, bool allowsTasks, CancellationToken ct) =>
        Task.WhenAll(names.Select(name => volumes.ThrowIfUsedAsync(name, allowsTasks, ct)));
}
