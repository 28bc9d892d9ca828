using System.Formats.Tar;
using Gantry.Host.Files;
using Gantry.Model.Volumes;
using Gantry.Wire;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Wire;
using Gantry.Worker.Volumes.Files;

namespace Gantry.Worker.Volumes;

/// <summary>Reads and writes the content of this node's volumes, for backup and restore.</summary>
/// <remarks>
/// Plain local volumes are read and written in the engine's folder, which preserves extended attributes and holes. For
/// all others the engine does it: it reads and writes files of containers that never started, with their volumes
/// mounted. So a helper container is created; that works for every driver, and needs no program in the image.
/// </remarks>
/// <param name="folder">Where archives are extracted if the engine's folders cannot be accessed.</param>
internal sealed class VolumeArchiver(
    IEngine engine,
    NodeVolumeProvisioner volumes,
    ContainerPauser pauser,
    string folder,
    TimeProvider time
)
{
    private const string Parent = "/gantry";
    private const string NamePrefix = "gantry-transfer.";
    private const string ClusterLabel = "dev.gantry.transfer";

    private volatile bool _isClean;

    public ContainerPauser Pauser => pauser;

    /// <inheritdoc cref="NodeCommand.SendVolumes"/>
    public async Task SendAsync(NodeCommand.SendVolumes command, Stream stream, CancellationToken ct)
    {
        await volumes.Transfers.WaitUntilIdleAsync(command.Names, ct);
        var problem = await volumes.Transfers.TryRunAsync(command.Names, async () =>
        {
            var found = await Task.WhenAll(command.Names.Select(name => engine.Volumes.InspectAsync(name, ct)));
            if (command.MustBePlain)
                Array.ForEach(found, volumes.RequirePlain);
            if (
                Array.Find(found, volume =>
                    VolumeFolder.Find(volume)?.ReadMarker()?.State == VolumeCopyState.Incomplete
                ) is
                { } partial
            )
                throw new InvalidDataException(
                    $"Volume {partial.Name} is incomplete, because a restore has not finished. Restore it again before you back it up."
                );
            if (command.MaxPause is { } limit)
                await SendPausedAsync(found, limit, stream, ct);
            else
                foreach (var volume in found)
                    await SendArchiveAsync(seal => ReadAsync(volume, seal, ct), warning: null, stream, ct);
        });

        // The user's next command may follow this result at once, so the volumes must be free by now.
        await stream.WriteMessageAsync(new VolumeOperationResult(problem), ct);
    }

    /// <summary>
    /// Replaces the content of a volume, which is created if it is missing, and keeps the replaced data. A bad archive changes nothing.
    /// </summary>
    /// <param name="spec">How to create the volume, and whether the restored copy is the current one.</param>
    /// <param name="isForced">
    /// Whether to request that tasks using the volume are stopped, instead of refusing the restore.
    /// </param>
    /// <param name="mustBePlain">See <see cref="NodeCommand.SendVolumes.MustBePlain"/>.</param>
    public async Task ReceiveAsync(
        VolumeSpec spec,
        bool isForced,
        bool mustBePlain,
        Stream stream,
        CancellationToken ct
    )
    {
        List<string?> notes = [];
        await volumes.Transfers.WaitUntilIdleAsync([spec.Name], ct);
        var problem = await volumes.Transfers.TryRunAsync(spec.Name, async () =>
        {
            await volumes.ThrowIfUsedAsync(spec.Name, allowsTasks: isForced, ct);
            var staging = new StagingVolume(engine, volumes, spec.Name);
            try
            {
                using var scratch = new ScratchFolder(
                    VolumeFolder.Find(await staging.CreateAsync(ct))?.DataPath ?? folder
                );
                await VolumeBackupExtractor.RunAsync(new ChunkedStreamReader(stream), scratch.DataPath, ct);
                await volumes.ThrowIfUsedAsync(spec.Name, allowsTasks: isForced, ct);
                await DiscardUnusedRestoreAsync(spec.Name, mustBePlain, ct);
                notes.AddRange(
                    await new VolumeInstaller(volumes, this, time).InstallAsync(
                        [spec],
                        [scratch.DataPath],
                        mustBePlain,
                        ct
                    )
                );
            }
            finally
            {
                notes.Add(await staging.TryRemoveAsync());
            }
        });
        var warning = string.Join(' ', notes.OfType<string>()) is { Length: > 0 } text ? text : null;
        volumes.RequestReport();
        await stream.WriteMessageAsync(new VolumeOperationResult(problem) { Warning = warning }, ct);
    }

    /// <summary>
    /// Cleans up after a transfer whose worker was killed or whose engine failed: resumes the paused containers,
    /// deletes partial copies and makes the volume removable. Returns immediately if there is nothing to clean up.
    /// </summary>
    /// <exception cref="EngineException">Recovery failed; retry later.</exception>
    public async Task RecoverAsync(CancellationToken ct)
    {
        await pauser.RecoverAsync(ct);
        if (_isClean)
            return;
        _isClean = true;
        await CleanUpAsync(async () =>
        {
            foreach (
                var helper in await engine.Containers.ListAsync(
                    EngineObjectFilter.FromLabel($"{ClusterLabel}={volumes.ClusterId}"),
                    all: true,
                    ct
                )
            )
            {
                var volume = helper.Name[NamePrefix.Length..];
                await volumes.Transfers.RunIfIdleAsync(volume, () => RemoveHelperAsync(volume, ct));
            }

            await StagingVolume.RemoveAbandonedAsync(engine, volumes, ct);
            await VolumeSnapshot.RemoveAbandonedAsync(engine, volumes, ct);
        });
    }

    /// <summary>Passes the content of a volume to a reader, as a tar archive.</summary>
    public async Task ReadAsync(VolumeDetails volume, Func<Stream, Task> read, CancellationToken ct)
    {
        if (VolumeFolder.Find(volume) is { HasPlainData: true } local)
        {
            using var root = local.OpenData();
            await FolderTarWriter.PipeAsync(root, read, ct);
            return;
        }

        await WithHelperAsync(
            volume.Name,
            isReadOnly: true,
            async helper =>
            {
                await using var content = await engine.Containers.ReadFilesAsync(
                    helper,
                    $"{Parent}/{VolumeArchiveChecksum.Root}",
                    ct
                );
                await read(content);
            },
            ct
        );
    }

    /// <summary>Replaces the content of a volume with a tar archive.</summary>
    public Task WriteAsync(VolumeDetails volume, Stream archive, CancellationToken ct) =>
        VolumeFolder.Find(volume) is { HasPlainData: true } local
            ? VolumeBackupExtractor.ExtractAsync(archive, local.DataPath, ct)
            : WithHelperAsync(
                volume.Name,
                isReadOnly: false,
                helper => WriteByEngineAsync(helper, volume.Name, archive, ct),
                ct
            );

    /// <param name="read">Passes a tar archive to its argument.</param>
    private static async Task SendArchiveAsync(
        Func<Func<Stream, Task>, Task> read,
        string? warning,
        Stream stream,
        CancellationToken ct
    )
    {
        await stream.WriteMessageAsync(new VolumeOperationResult { Warning = warning }, ct);
        var blocks = new ChunkedStreamWriter(stream);
        try
        {
            await read(content => VolumeArchiveChecksum.SealAsync(content, blocks, ct));
        }
        finally
        {
            // The reason for a failure follows the blocks.
            await blocks.EndAsync(ct);
        }
    }

    private async Task SendPausedAsync(VolumeDetails[] found, TimeSpan limit, Stream stream, CancellationToken ct)
    {
        using var copies = new VolumeSnapshotSet(pauser, volumes.ClusterId, time);
        List<string> names = [.. found.Select(volume => volume.Name)];
        string? warning = null;
        if (
            await pauser.HasWritersAsync(names, ct)
            && await copies.TryCreateAsync(names, [.. found.Select(VolumeFolder.FindPlain)], limit, ct) is { } obstacle
        )
            warning =
                $"The containers stay paused until the backup is stored, for at most {limit.TotalSeconds:0} s. {obstacle}";
        if (copies.Snapshots is [])
            await pauser.RunAsync(names, limit, SendOriginalsAsync, ct);
        foreach (var copy in copies.Snapshots)
            await SendArchiveAsync(seal => FolderTarWriter.PipeAsync(copy.Root, seal, ct), warning: null, stream, ct);

        // Only the reading ends with the pause: a cancelled write would leave no way to send the reason.
        async Task SendOriginalsAsync(VolumePause pause)
        {
            foreach (var volume in found)
            {
                await SendArchiveAsync(seal => ReadAsync(volume, seal, pause.Ended), warning, stream, ct);
                await pause.ThrowIfBrokenAsync();
            }
        }
    }

    // Otherwise each test of a backup on another node would leave a kept copy.
    private async Task DiscardUnusedRestoreAsync(string name, bool mustBePlain, CancellationToken ct)
    {
        if (await volumes.FindAsync(name, ct) is not { } volume)
            return;
        if (mustBePlain)
            volumes.RequirePlain(volume);
        if (
            VolumeFolder.Find(volume) is not { HasPlainData: true } local
            || local.ReadMarker() is not { IsUnusedRestore: true }
        )
            return;
        volumes.Markers.Write(volume, _ => new VolumeCopy(name, 0, VolumeCopyState.Incomplete));
        using var root = local.OpenData();
        new FolderWriter(root).Clear();
    }

    private async Task WriteByEngineAsync(string helper, string volume, Stream archive, CancellationToken ct)
    {
        await ClearAsync(helper, volume, ct);
        await engine.Containers.WriteFilesAsync(helper, Parent, archive, keepsTypes: false, ct);
    }

    /// <summary>Removes all files of the volume.</summary>
    /// <remarks>
    /// Where an archive has a file in place of a folder, the engine first removes the folder. It cannot remove the
    /// volume itself, since that is mounted, and reports this as an error; but its content is gone by then (measured
    /// with 20.10;
    /// source: moby pkg/archive, Unpack). So the result is checked and not the error.
    /// </remarks>
    private async Task ClearAsync(string helper, string volume, CancellationToken ct)
    {
        using var file = new MemoryStream();
        await using (var writer = new TarWriter(file, leaveOpen: true))
            await writer.WriteEntryAsync(new PaxTarEntry(TarEntryType.RegularFile, VolumeArchiveChecksum.Root), ct);
        file.Position = 0;
        var reason = "";
        try
        {
            await engine.Containers.WriteFilesAsync(helper, Parent, file, keepsTypes: false, ct);
        }
        catch (EngineException ex) when (ex.Failure == EngineFailureReason.Refused)
        {
            reason = ex.Reason;
        }

        await using var content = await engine.Containers.ReadFilesAsync(
            helper,
            $"{Parent}/{VolumeArchiveChecksum.Root}",
            ct
        );
        await using var left = new TarReader(content);
        _ = await left.GetNextEntryAsync(copyData: false, ct);
        if (await left.GetNextEntryAsync(copyData: false, ct) is { } first)
            throw new InvalidDataException(
                $"Docker could not delete all files in volume {volume}: {first.Name} still exists. {reason}"
            );
    }

    private async Task WithHelperAsync(string volume, bool isReadOnly, Func<string, Task> work, CancellationToken ct)
    {
        await RemoveHelperAsync(volume, ct);
        var images = await engine.Images.ListAsync(EngineObjectFilter.None, ct);
        var image = images.MinBy(i => i.Size)?.Id
            ?? throw new InvalidDataException(
                "Gantry needs a container image on this node to access volumes, but there is none. Pull any image on the node, for example with 'docker pull busybox'."
            );
        var body = new CreateContainerRequest
        {
            Image = image,
            Entrypoint = [],
            Cmd = ["gantry-volume"],
            NetworkDisabled = true,
            Labels = new Dictionary<string, string> { [ClusterLabel] = volumes.ClusterId },
            HostConfig = new HostConfig
            {
                NetworkMode = "none",
                Mounts =
                [
                    new Mount
                    {
                        Type = "volume",
                        Source = volume,
                        Target = $"{Parent}/{VolumeArchiveChecksum.Root}",
                        ReadOnly = isReadOnly,
                        VolumeOptions = new VolumeMountOptions { NoCopy = true },
                    },
                ],
            },
        };
        try
        {
            var created = await engine.Containers.CreateAsync($"{NamePrefix}{volume}", body, platform: null, ct);
            await work(created.Id);
        }
        finally
        {
            await CleanUpAsync(() => RemoveHelperAsync(volume, CancellationToken.None));
        }
    }

    /// <summary>If the cleanup fails, <see cref="RecoverAsync"/> retries it later.</summary>
    private async Task CleanUpAsync(Func<Task> work)
    {
        try
        {
            await work();
        }
        catch
        {
            _isClean = false;
            throw;
        }
    }

    private async Task RemoveHelperAsync(string volume, CancellationToken ct)
    {
        try
        {
            await engine.Containers.RemoveAsync($"{NamePrefix}{volume}", force: true, volumes: true, ct);
        }
        catch (EngineException ex) when (ex.IsNotFound)
        {
            // Removed already.
        }
    }
}
