using System.Buffers.Binary;
using Gantry.Host.Files;
using Gantry.Model.Volumes;
using Microsoft.Win32.SafeHandles;

namespace Gantry.Worker.Volumes.Files;

/// <summary>
/// Copies a folder to a <see cref="FolderSyncReceiver"/> that starts empty, in several passes. It remembers a checksum
/// of every block that it has sent, so each pass sends only what has changed since. The receiver also checks each of
/// its blocks once a day, because a disk can damage one that is never sent again.
/// </summary>
internal sealed class FolderSyncSender(FolderHandle root, TimeProvider time)
{
    public const int BlockBytes = 1 << 17;

    private const long ScrubSeconds = 24 * 60 * 60;

    /// <summary>16 MiB. Other threads do not pay for a smaller file.</summary>
    private const int MinParallelBlocks = 128;

    private readonly byte[] _block = new byte[BlockBytes];

    // A pass replaces this and changes nothing in it, so that senders can share it.
    private Dictionary<string, SentFile> _sent = new(StringComparer.Ordinal);

    private bool _isFinal;

    // When the previous and the current pass began, in Unix seconds.
    private (long Previous, long Current) _passes = (0, time.GetUtcNow().ToUnixTimeSeconds());

    /// <summary>Selects the files that get their size and metadata, but no content. They must have settled.</summary>
    public Func<ScannedFile, bool> Omits { get; init; } = _ => false;

    /// <summary>Lists the files that the receiver has.</summary>
    public List<IndexedFile> ListFiles()
    {
        // A hard link is sent in each pass, so only its first name is known to have settled.
        var settled = _sent.Values.Where(sent => sent.IsSettled).Select(sent => sent.Version).ToHashSet();
        return
        [
            .. from pair in _sent
            where pair.Value.Type is FileEntryType.File or FileEntryType.HardLink
            select new IndexedFile(
                pair.Key,
                pair.Value.Version,
                settled.Contains(pair.Value.Version),
                pair.Value.IsOmitted
            ),
        ];
    }

    /// <summary>Returns a sender that goes on from what this one has sent so far, and leaves this one as it is.</summary>
    public FolderSyncSender Fork(FolderHandle reopened) => new(reopened, time) { _sent = _sent, _passes = _passes };

    /// <summary>Like <see cref="Fork"/>, for a receiver in whose copy these blocks are damaged. The next pass sends them again.</summary>
    public FolderSyncSender ForkWithout(IReadOnlyList<DamagedBlock> damaged)
    {
        if (damaged.Count == 0)
            return Fork(root);

        var files = new Dictionary<string, SentFile>(_sent, StringComparer.Ordinal);
        foreach (var blocks in damaged.GroupBy(block => block.Path, block => block.Offset))
        {
            if (files.GetValueOrDefault(blocks.Key) is not { Blocks: not null } file)
                continue;

            // The receiver still has something there, which a hole in the original must replace.
            var hashes = new Dictionary<long, UInt128>(file.Blocks);
            foreach (var offset in blocks)
                hashes[offset] = UInt128.Zero;
            files[blocks.Key] = file with { IsSettled = false, Blocks = hashes };
        }

        return new(root, time) { _sent = files, _passes = _passes };
    }

    /// <summary>Sends everything that differs from the receiver's copy.</summary>
    /// <param name="isFinal">Nothing writes to the folder any more: the copy is completed and verified.</param>
    /// <exception cref="IOException">The folder cannot be read. No further pass may follow.</exception>
    public void SendPass(BinaryWriter writer, bool isFinal, CancellationToken ct)
    {
        _isFinal = isFinal;
        var settledBefore = isFinal ? long.MinValue : FileTimes.Flush(root, time);
        var (before, digest, folders) = (_sent, new FolderDigest(), new List<FileEntry>());

        // Writers wait for the final pass, so it leaves the daily checks to the next one.
        _passes = (_passes.Current, isFinal ? _passes.Current : time.GetUtcNow().ToUnixTimeSeconds());
        _sent = new Dictionary<string, SentFile>(before.Count, StringComparer.Ordinal);
        FolderScanner.Scan(
            root,
            file =>
            {
                var sent = before.GetValueOrDefault(file.Entry.Path);
                _sent[file.Entry.Path] = Send(writer, file, sent, settledBefore, ct);
                digest.Add(file.Entry);
                if (file.Entry.Type == FileEntryType.Directory)
                    folders.Add(file.Entry);
            },
            ct
        );
        foreach (var path in before.Keys.Where(path => !_sent.ContainsKey(path)))
        {
            writer.Write((byte)FolderSyncOperation.Remove);
            writer.Write(path);
        }

        if (isFinal)
            Complete(writer, folders, digest);
        writer.Write((byte)FolderSyncOperation.End);
        writer.Flush();
    }

    // Folders come last, because creating an entry changes the time of its folder and inherits its default ACL.
    private static void Complete(BinaryWriter writer, List<FileEntry> folders, FolderDigest digest)
    {
        foreach (var folder in Enumerable.Reverse(folders))
            WriteEntry(writer, FolderSyncOperation.SetMetadata, folder);
        writer.Write((byte)FolderSyncOperation.VerifyFolder);
        WriteHash(writer, digest.Value);
    }

    private SentFile Send(
        BinaryWriter writer,
        ScannedFile file,
        SentFile? sent,
        long settledBefore,
        CancellationToken ct
    )
    {
        var (entry, status) = (file.Entry, file.Status);
        var next = new SentFile(entry.Type, FileVersion.FromStatus(status))
        {
            IsSettled = status.ChangedAt.Seconds < settledBefore,
        };
        if (sent is not null && IsUnchanged(sent, next))
        {
            Scrub(writer, entry, sent);
            return sent;
        }

        var isRetained = sent?.Type == entry.Type && entry.Type is FileEntryType.File or FileEntryType.Directory;
        if (!isRetained)
            WriteEntry(writer, FolderSyncOperation.Create, entry);
        if (file.Content is not null)
            next = SendContent(
                writer,
                file,
                next with
                {
                    IsOmitted = Omits(file),
                },
                isRetained ? sent?.Blocks : null,
                ct
            );
        if (entry.Type is not (FileEntryType.Directory or FileEntryType.HardLink))
            WriteEntry(writer, FolderSyncOperation.SetMetadata, entry);
        return next;
    }

    private void Scrub(BinaryWriter writer, FileEntry entry, SentFile sent)
    {
        if (_passes.Current == _passes.Previous)
            return;
        if (sent.Blocks?.Where(block => IsScrubDue(block.Value)).ToList() is not [_, ..] due)
            return;
        WriteOpenFile(writer, entry);
        foreach (var (offset, hash) in due)
            WriteVerifyBlock(writer, new FileExtent(offset, Math.Min(BlockBytes, entry.Bytes - offset)), hash);

        // Opening the file has changed its time.
        WriteEntry(writer, FolderSyncOperation.SetMetadata, entry);
    }

    // The checksum gives each block its second of the day, which spreads the reading over all passes.
    private bool IsScrubDue(UInt128 hash) =>
        (_passes.Current + (long)(hash % ScrubSeconds)) % ScrubSeconds < _passes.Current - _passes.Previous;

    // Always recreate a hard link, because its target may have been recreated.
    private static bool IsUnchanged(SentFile sent, SentFile next) =>
        sent.IsSettled && sent.Type == next.Type && sent.Version == next.Version && next.Type != FileEntryType.HardLink;

    /// <param name="sent">The checksums of the receiver's blocks, by offset; null if it has none.</param>
    /// <returns>The file with the checksums of the receiver's blocks after this pass.</returns>
    private SentFile SendContent(
        BinaryWriter writer,
        ScannedFile file,
        SentFile next,
        Dictionary<long, UInt128>? sent,
        CancellationToken ct
    )
    {
        var (entry, content) = (file.Entry, file.Content!);
        WriteOpenFile(writer, entry);
        List<FileBlock> blocks = next.IsOmitted ? [] : [.. FileBlock.FindAll(content, entry.Bytes, BlockBytes)];
        var hashes = _isFinal && sent is not null ? FindUnchanged(content, blocks, sent, ct) : [];
        foreach (var block in blocks)
        {
            ct.ThrowIfCancellationRequested();
            var offset = block.Range.Offset;
            if (!hashes.ContainsKey(offset))
                hashes[offset] = SendBlock(
                    writer,
                    content,
                    block,
                    sent?.TryGetValue(offset, out var old) is true ? old : null
                );
        }

        foreach (
            var offset in (sent?.Keys.AsEnumerable() ?? []).Where(offset =>
                offset < entry.Bytes && !hashes.ContainsKey(offset)
            )
        )
            WriteRange(
                writer,
                FolderSyncOperation.PunchHole,
                new FileExtent(offset, Math.Min(BlockBytes, entry.Bytes - offset))
            );
        return next with { Blocks = hashes };
    }

    /// <summary>Compares a large file on all cores, because its writers wait for the final pass.</summary>
    /// <returns>The checksums of blocks that need not be sent, by offset.</returns>
    private static Dictionary<long, UInt128> FindUnchanged(
        SafeFileHandle content,
        List<FileBlock> blocks,
        Dictionary<long, UInt128> sent,
        CancellationToken ct
    )
    {
        if (blocks.Count < MinParallelBlocks)
            return [];

        var perCore = (blocks.Count / Environment.ProcessorCount) + 1;
        var comparisons = blocks
            .Chunk(perCore)
            .Select(part =>
                Task.Factory.StartNew(() => Compare(part), ct, TaskCreationOptions.LongRunning, TaskScheduler.Default)
            );
        var unchanged = Task.WhenAll(comparisons).GetAwaiter().GetResult();
        return unchanged.SelectMany(offsets => offsets).ToDictionary(offset => offset, offset => sent[offset]);

        List<long> Compare(FileBlock[] part)
        {
            var buffer = new byte[BlockBytes];
            var same = part.TakeWhile(_ => !ct.IsCancellationRequested)
                .Where(block =>
                    sent.TryGetValue(block.Range.Offset, out var hash) && hash == block.Read(content, buffer)
                );
            return [.. same.Select(block => block.Range.Offset)];
        }
    }

    private UInt128 SendBlock(BinaryWriter writer, SafeFileHandle content, FileBlock block, UInt128? sent)
    {
        var hash = block.Read(content, _block);
        if (hash == sent)
        {
            if (IsScrubDue(hash))
                WriteVerifyBlock(writer, block.Range, hash);
            return hash;
        }

        if (block.HasHoles && sent is not null)
            WriteRange(writer, FolderSyncOperation.PunchHole, block.Range);
        foreach (var part in block.Parts)
        {
            WriteRange(writer, FolderSyncOperation.Write, part);
            writer.Write(block.Slice(_block, part));
        }

        WriteVerifyBlock(writer, block.Range, hash);
        return hash;
    }

    private static void WriteOpenFile(BinaryWriter writer, FileEntry entry)
    {
        writer.Write((byte)FolderSyncOperation.OpenFile);
        writer.Write(entry.Path);
        writer.Write(entry.Bytes);
    }

    private static void WriteVerifyBlock(BinaryWriter writer, FileExtent block, UInt128 hash)
    {
        WriteRange(writer, FolderSyncOperation.VerifyBlock, block);
        WriteHash(writer, hash);
    }

    private static void WriteEntry(BinaryWriter writer, FolderSyncOperation operation, FileEntry entry)
    {
        writer.Write((byte)operation);
        entry.Write(writer);
    }

    private static void WriteRange(BinaryWriter writer, FolderSyncOperation operation, FileExtent range)
    {
        writer.Write((byte)operation);
        writer.Write(range.Offset);
        writer.Write((int)range.Length);
    }

    private static void WriteHash(BinaryWriter writer, UInt128 hash)
    {
        Span<byte> bytes = stackalloc byte[16];
        BinaryPrimitives.WriteUInt128LittleEndian(bytes, hash);
        writer.Write(bytes);
    }

    /// <summary>An entry as the receiver has it.</summary>
    private sealed record SentFile(FileEntryType Type, FileVersion Version)
    {
        /// <summary>An equal <see cref="Version"/> proves that the file has not changed.</summary>
        public bool IsSettled { get; init; }

        public bool IsOmitted { get; init; }

        public Dictionary<long, UInt128>? Blocks { get; init; }
    }
}
