using System.Formats.Tar;
using Gantry.Model.Volumes;
using Gantry.Model.Wire;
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
/// <param name="folder">The folder in which archives are verified before they replace a volume's content.</param>
internal sealed class VolumeArchiver(IEngine engine, NodeVolumeProvisioner volumes, string folder, TimeProvider time)
{
    private const string Parent = "/gantry";
    private const string NamePrefix = "gantry-transfer.";
    private const string ClusterLabel = "dev.gantry.transfer";

    /// <summary>
    /// Ids of the containers that are paused as long as the helper exists, so that another process can resume them.
    /// </summary>
    private const string PausedLabel = "dev.gantry.paused";

    private volatile bool _isClean;

    /// <summary>Sends the content of a volume.</summary>
    /// <param name="isPaused">Pauses the containers that use the volume during the transfer.</param>
    /// <param name="mustBePlain">See <see cref="NodeCommand.SendVolume.MustBePlain"/>.</param>
    public async Task SendAsync(string volume, bool isPaused, bool mustBePlain, Stream stream, CancellationToken ct)
    {
        ChunkedStreamWriter? blocks = null;
        var problem = await volumes.Transfers.TryRunAsync(volume, async () =>
        {
            var found = await engine.Volumes.InspectAsync(volume, ct);
            if (mustBePlain)
                volumes.RequirePlain(found);
            var local = VolumeFolder.Find(found) is { HasPlainData: true } plain ? plain : null;
            if (local is not null && !isPaused)
                await SendLocalAsync(local);
            else
                await WithHelperAsync(
                    volume,
                    isReadOnly: true,
                    isPaused,
                    helper => local is null ? SendByEngineAsync(helper) : SendLocalAsync(local),
                    ct
                );
        });

        // The user's command ends with the blocks, and the next one may follow at once: the volume must be free by
        // then.
        if (blocks is null)
            await stream.WriteMessageAsync(new VolumeOperationResult(problem), ct);
        else if (problem is null)
            await blocks.EndAsync(ct);
        else
            throw new WorkerConnectionException(problem); // It is too late to send the reason, so the stream ends without its terminator.

        async Task SendByEngineAsync(string helper)
        {
            await using var content = await engine.Containers.ReadFilesAsync(
                helper,
                $"{Parent}/{VolumeArchiveChecksum.Root}",
                ct
            );
            await SealAsync(content);
        }

        async Task SendLocalAsync(VolumeFolder local)
        {
            using var root = local.OpenData();
            await FolderTarWriter.PipeAsync(root, SealAsync, ct);
        }

        async Task SealAsync(Stream content)
        {
            await stream.WriteMessageAsync(new VolumeOperationResult(), ct);
            blocks = new ChunkedStreamWriter(stream);
            await VolumeArchiveChecksum.SealAsync(content, blocks, ct);
        }
    }

    /// <summary>
    /// Replaces the content of a volume, which is created if it is missing. A bad archive changes nothing.
    /// </summary>
    /// <param name="spec">How to create the volume, and whether the restored copy is the current one.</param>
    /// <param name="isForced">
    /// Whether to request that tasks using the volume are stopped, instead of refusing the restore.
    /// </param>
    /// <param name="mustBePlain">See <see cref="NodeCommand.SendVolume.MustBePlain"/>.</param>
    public async Task ReceiveAsync(
        VolumeSpec spec,
        bool isForced,
        bool mustBePlain,
        Stream stream,
        CancellationToken ct
    )
    {
        var volume = spec.Name;
        string? warning = null;
        var problem = await volumes.Transfers.TryRunAsync(volume, async () =>
        {
            await volumes.ThrowIfUsedAsync(volume, allowsTasks: isForced, ct);
            await using var checkedFile = new FileStream(
                Path.Combine(folder, $"restore-{volume}.tar"),
                new FileStreamOptions
                {
                    Mode = FileMode.Create,
                    Access = FileAccess.ReadWrite,
                    UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
                    Options = FileOptions.Asynchronous,
                }
            );

            // The open file stays readable, and is gone even if this process is killed.
            File.Delete(checkedFile.Name);
            await VolumeArchiveChecksum.VerifyAsync(new ChunkedStreamReader(stream), checkedFile, ct);
            checkedFile.Position = 0;
            var existing = await volumes.FindAsync(volume, ct);
            var found = existing ?? await volumes.CreateAsync(spec, mustBePlain, ct);
            if (mustBePlain)
                volumes.RequirePlain(found);
            if (existing is not null)
                warning = await new VolumeRestoreGuard(volumes, time).PrepareAsync(
                    existing,
                    spec,
                    stopsTasks: isForced,
                    ct
                );
            if (VolumeFolder.Find(found) is { HasPlainData: true } local)
                await ReplaceAsync(found, spec, () =>
                    BlockingStream.RunAsync(checkedFile, archive => Extract(archive, local, ct), ct)
                );
            else
                await WithHelperAsync(
                    volume,
                    isReadOnly: false,
                    pausesUsers: false,
                    helper => ReplaceAsync(found, spec, () => WriteByEngineAsync(helper, volume, checkedFile, ct)),
                    ct
                );
        });
        volumes.RequestReport();
        await stream.WriteMessageAsync(new VolumeOperationResult(problem) { Warning = warning }, ct);
    }

    /// <summary>
    /// Cleans up after a transfer whose worker was killed or whose engine failed: resumes the paused containers and
    /// makes the volume removable. Returns immediately if there is nothing to clean up.
    /// </summary>
    /// <exception cref="EngineException">Recovery failed; retry later.</exception>
    public async Task RecoverAsync(CancellationToken ct)
    {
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

            await VolumeMoveTarget.RemoveAbandonedAsync(engine, volumes, ct);
        });
    }

    // The marker keeps tasks from starting on a part of the data, also if this process is killed.
    private async Task ReplaceAsync(VolumeDetails volume, VolumeSpec spec, Func<Task> write)
    {
        volumes.Markers.Write(volume, marker => new VolumeCopy(
            volume.Name,
            marker?.Generation ?? 0,
            VolumeCopyState.Incomplete
        ));
        try
        {
            await write();
        }
        catch (Exception ex) when (ex is EngineException or IOException or InvalidDataException)
        {
            throw new InvalidDataException(
                $"Volume {volume.Name} is now incomplete, because its files could not be written. Restore the backup again. {ex.Message}",
                ex
            );
        }

        volumes.Markers.Write(volume, marker => VolumeCopyRules.GetRestoredMarker(spec, marker));
    }

    private static void Extract(Stream archive, VolumeFolder folder, CancellationToken ct)
    {
        Directory.CreateDirectory(folder.DataPath);
        using var root = folder.OpenData();
        new FolderWriter(root).Clear();
        new FolderTarReader(archive).Extract(root, ct);
        new ProjectVolume(folder).ForgetDelivery();
    }

    private async Task WriteByEngineAsync(string helper, string volume, Stream archive, CancellationToken ct)
    {
        await ClearAsync(helper, volume, ct);
        await engine.Containers.WriteFilesAsync(helper, Parent, archive, ct);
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
            await engine.Containers.WriteFilesAsync(helper, Parent, file, ct);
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

    private async Task WithHelperAsync(
        string volume,
        bool isReadOnly,
        bool pausesUsers,
        Func<string, Task> work,
        CancellationToken ct
    )
    {
        await RemoveHelperAsync(volume, ct);
        var paused = pausesUsers
            ? (await volumes.ListRunningUsersAsync(volume, ct))
                .Where(u => u.State != "paused")
                .Select(u => u.Id)
                .ToList()
            : [];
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
            Labels = new Dictionary<string, string>
            {
                [ClusterLabel] = volumes.ClusterId,
                [PausedLabel] = string.Join(',', paused),
            },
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
            foreach (var container in paused)
                await engine.Containers.PauseAsync(container, ct);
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

    /// <summary>
    /// Resumes the paused containers before removing the helper: while the helper exists, recovery can still resume
    /// them.
    /// </summary>
    private async Task RemoveHelperAsync(string volume, CancellationToken ct)
    {
        await IgnoreMissingAsync(async () =>
        {
            var helper = await engine.Containers.InspectAsync($"{NamePrefix}{volume}", ct);
            foreach (
                var container in (helper.Config.Labels?.GetValueOrDefault(PausedLabel) ?? "").Split(
                    ',',
                    StringSplitOptions.RemoveEmptyEntries
                )
            )
                await IgnoreMissingAsync(() => ResumeAsync(container, ct));
            await engine.Containers.RemoveAsync(helper.Id, force: true, volumes: true, ct);
        });
    }

    private async Task ResumeAsync(string container, CancellationToken ct)
    {
        if ((await engine.Containers.InspectAsync(container, ct)).State.Paused)
            await engine.Containers.ResumeAsync(container, ct);
    }

    private static async Task IgnoreMissingAsync(Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (EngineException ex) when (ex.IsNotFound)
        {
            // Removed already.
        }
    }
}
