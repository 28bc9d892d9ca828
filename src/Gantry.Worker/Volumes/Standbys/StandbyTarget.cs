using Gantry.Host.Files;
using Gantry.Host.Processes;
using Gantry.Model.Nodes;
using Gantry.Model.Volumes;
using Gantry.Wire;
using Gantry.Worker.Volumes.Files;

namespace Gantry.Worker.Volumes.Standbys;

/// <summary>Keeps the standby copies that this node has of other nodes' volumes. See decision 0062.</summary>
internal sealed class StandbyTarget(NodeVolumeProvisioner volumes, TimeProvider time)
{
    /// <inheritdoc cref="NodeCommand.AssignStandby"/>
    public async Task<IReadOnlyList<string>> AssignAsync(NodeCommand.AssignStandby command, CancellationToken ct)
    {
        List<string> names = [.. command.Specs.Select(spec => spec.Name)];
        await SettleAsync(new(names), ct);
        return await volumes.Transfers.RunAsync(GetLocks(names), async () =>
        {
            List<string> notes = [];
            foreach (var (spec, lineage) in command.Specs.Zip(command.Lineages))
            {
                var copy = await FindAsync(spec.Name, ct) ?? await CreateAsync(spec, isIncremental: false, ct);
                await copy.AssignAsync(lineage, async () =>
                {
                    var aside = await new StaleCopyPreserver(volumes, time).CreateAsideAsync(
                        spec.Name,
                        spec.Stack,
                        copy.State.Lineage,
                        ct
                    );
                    notes.Add(
                        $"The standby copy of {spec.Name} may have data that its home lacks, so it is kept as the copy {aside.Name}. Use it with 'gantry volume use {spec.Name} --copy {aside.Name}', or remove it with 'gantry volume rm {aside.Name}'."
                    );
                    return VolumeFolder.GetPlain(aside);
                });
                ReportLineage(VolumeStandby.GetName(spec.Name), copy.Folder, lineage);
            }

            return notes;
        });
    }

    /// <inheritdoc cref="NodeCommand.ReceiveStandby"/>
    public async Task ReceiveAsync(NodeCommand.ReceiveStandby command, Stream stream, CancellationToken ct)
    {
        var problem = await volumes.Transfers.TryRunAsync(GetLocks(command.Specs.Select(spec => spec.Name)), async () =>
        {
            var copies = new List<StandbyCopy>();
            foreach (var spec in command.Specs)
                copies.Add(await FindAsync(spec.Name, ct) ?? await CreateAsync(spec, command.IsIncremental, ct));
            try
            {
                await ReceivePassesAsync(copies, command, stream, ct);
            }
            catch
            {
                // On a full disk, what was received must not stay until the next sync.
                copies.ForEach(copy => copy.Settle(committed: null, ct));
                throw;
            }
        });
        await stream.WriteMessageAsync(new VolumeOperationResult(problem), ct);

        // Closing the stream while the manager still writes could reset it before the reason has arrived.
        if (problem is not null)
            await stream.CopyToAsync(Stream.Null, ct);
    }

    /// <inheritdoc cref="NodeCommand.SettleStandby"/>
    public Task<DateTimeOffset?> SettleAsync(NodeCommand.SettleStandby command, CancellationToken ct) =>
        volumes.Transfers.RunAsync(GetLocks(command.Names), async () =>
        {
            var found = await Task.WhenAll(command.Names.Select(name => FindAsync(name, ct)));
            var copies = found.OfType<StandbyCopy>().ToList();

            // A sync is committed only when all volumes have received it, so one that is applied decides for all.
            var committed = command.Commit
                ?? copies.Select(copy => copy.State).Max(state => state.IsCommitted ? state.Received : state.SyncedAt);
            foreach (var copy in copies)
            {
                await BlockingStream.RunAsync(Stream.Null, _ => copy.Settle(committed, ct), ct);
                Failpoint.Hit("standby.applied");
                if (command.IsForInstall && await BlockingStream.RunAsync(Stream.Null, _ => copy.HasChanged(ct), ct))
                    throw new InvalidDataException(
                        $"The files in {copy.Folder.DataPath} were changed after the last sync. To export what is left, use 'gantry volume backup'."
                    );
            }

            return found.All(copy => copy?.HasSync(committed, command.IsForInstall) is true) ? committed : null;
        });

    /// <inheritdoc cref="NodeCommand.FindStandbyDamage"/>
    public async Task<StandbyDamage?> FindDamageAsync(NodeCommand.FindStandbyDamage command, CancellationToken ct)
    {
        var copies = await Task.WhenAll(command.Names.Select(name => FindAsync(name, ct)));
        if (copies[0]?.State.SyncedAt is not { } syncedAt)
            return null;
        if (!copies.All(copy => copy?.HasApplied(syncedAt, isForInstall: false) is true))
            return null;
        return new(syncedAt, [.. copies.Select(copy => copy!.State.Damaged ?? [])]);
    }

    /// <inheritdoc cref="NodeCommand.InstallStandby"/>
    public Task<IReadOnlyList<string>> InstallAsync(NodeCommand.InstallStandby command, CancellationToken ct)
    {
        List<string> names = [.. command.Specs.Select(spec => spec.Name)];
        return volumes.Transfers.RunAsync<IReadOnlyList<string>>([.. names, .. GetLocks(names)], async () =>
        {
            var installer = new StaleCopyInstaller(volumes, time);
            var copies = new List<StandbyCopy>();
            foreach (var name in names)
            {
                await installer.FindReplaceableAsync(name, ct);
                var copy = await FindAsync(name, ct);
                if (copy is null || !copy.HasSync(command.SyncedAt, isForInstall: true))
                    throw new InvalidDataException($"Its standby copy of volume {name} has changed, or was removed.");
                copies.Add(copy);
            }

            var notes = new List<string?>();
            foreach (var (spec, copy) in command.Specs.Zip(copies))
                notes.Add(await InstallAsync(installer, spec, copy, ct));
            volumes.RequestReport();
            return [.. notes.OfType<string>()];
        });
    }

    private static List<string> GetLocks(IEnumerable<string> names) => [.. names.Select(VolumeStandby.GetName)];

    private static ulong? FindInode(VolumeFolder folder)
    {
        using var parent = FolderHandle.Open(folder.ParentPath);
        return parent.FindStatus(Path.GetFileName(folder.DataPath))?.Inode;
    }

    private static async Task ReceivePassesAsync(
        List<StandbyCopy> copies,
        NodeCommand.ReceiveStandby command,
        Stream stream,
        CancellationToken ct
    )
    {
        var (disk, isFinal) = (new DriveInfo(copies[0].Folder.ParentPath), false);
        for (var number = 1; !isFinal; number++)
        {
            await stream.WriteMessageAsync(new VolumeOperationResult(), ct);
            var blocks = new ChunkedStreamReader(stream);
            await BlockingStream.RunAsync(
                new DiskReserveStream(blocks, disk, DiskBudget.Background),
                pass => copies.ForEach(copy => isFinal = copy.ReceivePass(pass, number, command.IsIncremental, ct)),
                ct
            );
            await blocks.CopyToAsync(Stream.Null, ct);
        }

        // Changes that cannot be applied to their end would leave no whole copy.
        DiskBudget.Background.ThrowIfExceeded(disk, copies.Sum(copy => copy.MeasureChanges()));
        foreach (var copy in copies)
            copy.State = copy.State with { Received = command.SyncedAt };
    }

    private void ReportLineage(string name, VolumeFolder folder, string lineage)
    {
        if (folder.ReadMarker()?.Lineage == lineage)
            return;
        folder.WriteMarker(new VolumeCopy(name, 0, VolumeCopyState.Current) { Lineage = lineage });
        volumes.RequestReport();
    }

    // The inode tells a repeated call where the files are.
    private async Task<string?> InstallAsync(
        StaleCopyInstaller installer,
        VolumeSpec spec,
        StandbyCopy copy,
        CancellationToken ct
    )
    {
        var inode = copy.State.InstalledInode ?? FindInode(copy.Folder);
        copy.State = copy.State with { InstalledInode = inode };
        if (FindInode(copy.Folder) == inode)
        {
            new ProjectVolume(copy.Folder).MarkRestored();
            return await installer.InstallAsync(spec, copy.Folder, ct);
        }

        if (
            await volumes.FindAsync(spec.Name, ct) is not { } volume
            || FindInode(VolumeFolder.GetPlain(volume)) != inode
        )
            throw new InvalidDataException($"Its standby copy of volume {spec.Name} was used, and is gone.");
        installer.Finish(volume, copy.Folder);
        return null;
    }

    private async Task<StandbyCopy?> FindAsync(string volume, CancellationToken ct) =>
        await volumes.FindAsync(VolumeStandby.GetName(volume), ct) switch
        {
            null => null,
            var found when volumes.IsOurs(found) && found.Labels.ContainsKey(VolumeStandby.Label) => new(
                VolumeFolder.GetPlain(found)
            ),
            var other => throw new InvalidDataException(
                $"It has a volume {other.Name} that is not a standby copy of this cluster. It may have the data of an earlier one: save it with 'gantry volume backup' before you remove it."
            ),
        };

    private async Task<StandbyCopy> CreateAsync(VolumeSpec spec, bool isIncremental, CancellationToken ct)
    {
        if (isIncremental)
            throw new InvalidDataException($"Its standby copy of volume {spec.Name} was removed.");
        var standby = new VolumeSpec(VolumeStandby.GetName(spec.Name))
        {
            Stack = spec.Stack,
            Labels = new Dictionary<string, string> { [VolumeStandby.Label] = spec.Name },
        };
        return new StandbyCopy(VolumeFolder.GetPlain(await volumes.CreateAsync(standby, mustBePlain: false, ct)));
    }
}
