using System.Globalization;
using Gantry.Host.Files;
using Gantry.Model.Volumes;
using Gantry.Wire;
using Gantry.Worker.Volumes.Files;

namespace Gantry.Worker.Volumes.Standbys;

/// <summary>The standby copy of one volume on this node's disk. Methods block, and throw <see cref="IOException"/>.</summary>
/// <remarks>
/// <list type="number">
/// <item>A sync is stored beside the copy, and changes no file before it is committed.</item>
/// <item>A committed sync is applied to its end, also after a crash. So the files are never used as a mix of two syncs.</item>
/// <item>Files that somebody else has changed are no whole copy. Neither are damaged ones, until a sync has repaired them.</item>
/// <item>Files of another or an unknown lineage are kept, not overwritten.</item>
/// <item>A failover takes only the sync that the user has agreed to.</item>
/// </list>
/// </remarks>
internal sealed class StandbyCopy(VolumeFolder folder)
{
    /// <summary>A copy with more is sent again as a whole.</summary>
    private const int MaxDamagedBlocks = 1000;

    private readonly string _statePath = Path.Combine(folder.ParentPath, "gantry-standby.json");

    /// <summary>Has a whole copy in a folder, or else the changes in a file for each pass.</summary>
    private readonly string _incoming = Path.Combine(folder.ParentPath, "gantry-sync");

    public VolumeFolder Folder => folder;

    public StandbyState State
    {
        get => File.Exists(_statePath) ? JsonWithoutDefaults.Read<StandbyState>(File.ReadAllBytes(_statePath)) : new();
        set => DurableFile.Write(_statePath, JsonWithoutDefaults.WriteBytes(value));
    }

    private string WholeCopyPath => Path.Combine(_incoming, "whole");

    /// <summary>Stores one pass of a sync, and flushes it.</summary>
    /// <param name="number">From 1.</param>
    /// <returns>Whether it was the final pass.</returns>
    public bool ReceivePass(Stream pass, int number, bool isIncremental, CancellationToken ct)
    {
        using var root = FolderHandle.Open(
            Directory.CreateDirectory(isIncremental ? _incoming : WholeCopyPath).FullName
        );
        using var receiver = new FolderSyncReceiver(root);
        using var file = isIncremental ? File.Create(Path.Combine(_incoming, $"{number}")) : null;
        var isFinal = file is null
            ? receiver.ReceivePass(new BinaryReader(pass), ct)
            : FolderSyncJournal.CopyPass(pass, file);
        file?.Flush();
        root.FlushFileSystem();
        return isFinal;
    }

    /// <summary>Returns the bytes by which the passes that were received can make the copy grow.</summary>
    public long MeasureChanges() => new DirectoryInfo(_incoming).GetFiles().Sum(pass => pass.Length);

    /// <summary>Applies the sync that was received, if it is this one. Deletes any other.</summary>
    public void Settle(DateTimeOffset? committed, CancellationToken ct)
    {
        var state = State;
        if (state.Received is { } received)
        {
            var mustApply = state.IsCommitted || received == committed;
            if (mustApply)
                Apply(state, ct);
            else
                State = state with { Received = null };
        }

        ScratchFolder.Delete(_incoming);
    }

    /// <summary>Makes it the copy of this lineage. Call <see cref="Settle"/> first.</summary>
    /// <param name="createAside">Creates the empty volume that keeps the files of another lineage.</param>
    public async Task AssignAsync(string lineage, Func<Task<VolumeFolder>> createAside)
    {
        if (new DataVersion(State.Lineage, State.SyncedAt ?? default).IsSupersededBy(DataVersion.OfHome(lineage)))
            return;

        var hasFiles = Directory.Exists(folder.DataPath) && Directory.EnumerateFileSystemEntries(folder.DataPath).Any();
        if (hasFiles)
        {
            var aside = await createAside();

            // After a crash, the empty folder must not count as a whole copy.
            State = new();
            LibC.Check(LibC.Rename(folder.DataPath, aside.DataPath), "rename", folder.DataPath);
        }

        Directory.CreateDirectory(folder.DataPath);
        State = new(Lineage: lineage);
    }

    /// <summary>Whether somebody has changed the files since the last sync. It reads no content.</summary>
    public bool HasChanged(CancellationToken ct)
    {
        var state = State;
        var isBeingInstalled = state.InstalledInode is not null;
        if (isBeingInstalled || state.Digest is null)
            return false;
        return state.Digest != ComputeDigest(ct);
    }

    /// <summary>Whether the files are those of exactly this sync.</summary>
    /// <param name="isForInstall">Also counts files that are being moved into the real volume.</param>
    public bool HasSync(DateTimeOffset? syncedAt, bool isForInstall) =>
        HasApplied(syncedAt, isForInstall) && State.Damaged is null;

    /// <summary>Like <see cref="HasSync"/>, but also if blocks are damaged.</summary>
    public bool HasApplied(DateTimeOffset? syncedAt, bool isForInstall)
    {
        var state = State;
        var isHalfApplied = state.IsCommitted;
        var isGivenAway = state.InstalledInode is not null && !isForInstall;
        return state.SyncedAt == syncedAt && !isHalfApplied && !isGivenAway;
    }

    private void Apply(StandbyState state, CancellationToken ct)
    {
        // The sync has the blocks that were damaged before it.
        if (!state.IsCommitted)
            State = state with { IsCommitted = true, Damaged = null };
        var isWhole = TryApply(ct);
        var next = new StandbyState(Lineage: state.Lineage);
        State = isWhole
            ? next with
            {
                SyncedAt = state.Received,
                Digest = ComputeDigest(ct),
                Damaged = State.Damaged,
            }
            : next;
    }

    private string ComputeDigest(CancellationToken ct)
    {
        using var root = folder.OpenData();
        return $"{FolderDigest.Compute(root, ct):x32}";
    }

    /// <returns>False if somebody has changed the copy, so that it must be sent again.</returns>
    private bool TryApply(CancellationToken ct)
    {
        if (Directory.Exists(WholeCopyPath))
        {
            ScratchFolder.Delete(folder.DataPath);
            LibC.Check(LibC.Rename(WholeCopyPath, folder.DataPath), "rename", WholeCopyPath);
        }

        using var root = folder.OpenData();
        var damaged = State.Damaged?.ToHashSet() ?? [];
        using var receiver = new FolderSyncReceiver(root) { Damaged = damaged };
        try
        {
            foreach (var path in Directory.GetFiles(_incoming).OrderBy(GetPassNumber))
            {
                using (var pass = new BinaryReader(File.OpenRead(path)))
                    receiver.ReceivePass(pass, ct);
                if (damaged.Count > MaxDamagedBlocks)
                    return false;
                if (damaged.Count > 0)
                    State = State with { Damaged = [.. damaged] };

                root.FlushFileSystem();
                DurableFile.Delete(path);
            }
        }
        catch (InvalidDataException)
        {
            return false;
        }

        return true;
    }

    private static int GetPassNumber(string path) => int.Parse(Path.GetFileName(path), CultureInfo.InvariantCulture);
}
