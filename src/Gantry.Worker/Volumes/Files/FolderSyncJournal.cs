namespace Gantry.Worker.Volumes.Files;

/// <summary>Saves a pass of a <see cref="FolderSyncSender"/>, for a <see cref="FolderSyncReceiver"/> to apply later.</summary>
internal static class FolderSyncJournal
{
    private const int HashBytes = 16;

    /// <summary>Copies exactly one pass.</summary>
    /// <returns>Whether it was the final one.</returns>
    /// <exception cref="IOException">The stream ended early, or the file cannot be written.</exception>
    public static bool CopyPass(Stream from, Stream to)
    {
        var (reader, writer) = (new BinaryReader(from), new BinaryWriter(to));
        var block = new byte[FolderSyncSender.BlockBytes];
        var isFinal = false;
        while (true)
        {
            var operation = (FolderSyncOperation)reader.ReadByte();
            writer.Write((byte)operation);
            switch (operation)
            {
                case FolderSyncOperation.End:
                    return isFinal;
                case FolderSyncOperation.Create or FolderSyncOperation.SetMetadata:
                    FileEntry.Read(reader).Write(writer);
                    break;
                case FolderSyncOperation.Remove or FolderSyncOperation.OpenFile:
                    writer.Write(reader.ReadString());
                    Copy(operation == FolderSyncOperation.OpenFile ? sizeof(long) : 0);
                    break;
                case FolderSyncOperation.VerifyFolder:
                    Copy(HashBytes);
                    isFinal = true;
                    break;
                default:
                    Copy(sizeof(long));
                    var length = reader.ReadInt32();
                    writer.Write(length);
                    Copy(
                        operation == FolderSyncOperation.Write ? length
                        : operation == FolderSyncOperation.VerifyBlock ? HashBytes
                        : 0
                    );
                    break;
            }
        }

        void Copy(int length)
        {
            from.ReadExactly(block, 0, length);
            writer.Write(block, 0, length);
        }
    }
}
