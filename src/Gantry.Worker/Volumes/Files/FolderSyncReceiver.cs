using System.Buffers.Binary;
using System.IO.Hashing;
using Gantry.Host.Files;
using Gantry.Model.Volumes;
using Microsoft.Win32.SafeHandles;

namespace Gantry.Worker.Volumes.Files;

/// <summary>
/// Applies the passes of a <see cref="FolderSyncSender"/> to a folder that was empty before the first one.
/// </summary>
internal sealed class FolderSyncReceiver(FolderHandle root) : IDisposable
{
    private readonly FolderTrail _trail = new(root);
    private readonly EarlyFlush _flush = new(root);
    private readonly byte[] _block = new byte[FolderSyncSender.BlockBytes];
    private SafeFileHandle? _file;
    private string _path = "";

    /// <summary>Collects the blocks that differ from their checksums. If it is null, such a block is an error.</summary>
    public ISet<DamagedBlock>? Damaged { get; init; }

    private FolderWriter Writer => field ??= new(root, _trail);

    private SafeFileHandle OpenFile =>
        _file ?? throw new InvalidDataException("The sender sent a block without a file.");

    /// <summary>Applies one pass, without flushing it to the disk.</summary>
    /// <returns>True after the final pass: the copy is complete and verified.</returns>
    /// <exception cref="IOException">The folder cannot be written, or the stream ended early.</exception>
    /// <exception cref="InvalidDataException">The copy differs from the original.</exception>
    public bool ReceivePass(BinaryReader reader, CancellationToken ct)
    {
        var isVerified = false;
        while ((FolderSyncOperation)reader.ReadByte() is not FolderSyncOperation.End and var operation)
        {
            isVerified = operation == FolderSyncOperation.VerifyFolder;
            if (isVerified)
                VerifyFolder(ReadHash(reader), ct);
            else
                Apply(operation, reader);
        }

        _trail.CloseFrom(0);
        return isVerified;
    }

    public void Dispose()
    {
        Close();
        _trail.Dispose();
    }

    private void Apply(FolderSyncOperation operation, BinaryReader reader)
    {
        switch (operation)
        {
            case FolderSyncOperation.Create:
                Create(FileEntry.Read(reader));
                break;
            case FolderSyncOperation.OpenFile:
                RandomAccess.SetLength(Open(reader.ReadString()), reader.ReadInt64());
                break;
            case FolderSyncOperation.SetMetadata:
                SetMetadata(FileEntry.Read(reader));
                break;
            case FolderSyncOperation.Remove:
                Writer.Remove(reader.ReadString());
                break;
            default:
                ApplyToRange(operation, reader.ReadInt64(), _block.AsSpan(0, reader.ReadInt32()), reader);
                break;
        }
    }

    // A new file stays open for the content and the metadata that follow it.
    private void Create(FileEntry entry)
    {
        Close();
        _flush.AddEntry();
        if (entry.Type == FileEntryType.File)
            _file = Writer.CreateFile(_path = entry.Path);
        else
            Writer.Create(entry);
    }

    private SafeFileHandle Open(string path)
    {
        if (path != _path)
            Close();
        return _file ??= Writer.OpenFile(_path = path);
    }

    private void SetMetadata(FileEntry entry)
    {
        if (_file is not null && entry.Path == _path)
            Writer.SetMetadata(entry, _file);
        else
            Writer.SetMetadata(entry);
        Close();
    }

    private void Close()
    {
        _file?.Dispose();
        _file = null;
    }

    private void ApplyToRange(FolderSyncOperation operation, long offset, Span<byte> bytes, BinaryReader reader)
    {
        switch (operation)
        {
            case FolderSyncOperation.Write:
                reader.BaseStream.ReadExactly(bytes);
                RandomAccess.Write(OpenFile, bytes, offset);
                _flush.Add(bytes.Length);
                break;
            case FolderSyncOperation.PunchHole when LibC.Allocate(OpenFile, LibC.PunchHole, offset, bytes.Length) == 0:
                break;
            case FolderSyncOperation.PunchHole:
                // This file system has no holes.
                bytes.Clear();
                RandomAccess.Write(OpenFile, bytes, offset);
                break;
            case FolderSyncOperation.VerifyBlock:
                FileExtent.Read(OpenFile, bytes, offset);
                if (XxHash128.HashToUInt128(bytes) != ReadHash(reader))
                    RecordDamage(offset);
                break;
            default:
                throw new InvalidDataException(
                    $"The sender sent the unknown operation {operation}. Install the same version of Gantry on both nodes."
                );
        }
    }

    private void RecordDamage(long offset)
    {
        if (Damaged is null)
            throw new InvalidDataException($"The copy of '{_path}' differs from the original at byte {offset}.");
        Damaged.Add(new(_path, offset));
    }

    private void VerifyFolder(UInt128 expected, CancellationToken ct)
    {
        if (FolderDigest.Compute(root, ct) != expected)
            throw new InvalidDataException(
                "The names, sizes, owners, modes or extended attributes in the copy differ from the original."
            );
    }

    private static UInt128 ReadHash(BinaryReader reader)
    {
        Span<byte> bytes = stackalloc byte[16];
        reader.BaseStream.ReadExactly(bytes);
        return BinaryPrimitives.ReadUInt128LittleEndian(bytes);
    }
}
