namespace Gantry.Worker.Volumes.Files;

/// <summary>
/// An operation that a <see cref="FolderSyncSender"/> sends to a <see cref="FolderSyncReceiver"/>: one byte, followed
/// by the arguments in <see cref="BinaryWriter"/> format.
/// </summary>
internal enum FolderSyncOperation : byte
{
    /// <summary>A <see cref="FileEntry"/>.</summary>
    Create = 1,

    /// <summary>Path and length of the file that the following blocks belong to.</summary>
    OpenFile,

    /// <summary>Offset (64 bits), length (32 bits) and the bytes.</summary>
    Write,

    /// <summary>Offset and length of a range that becomes a hole.</summary>
    PunchHole,

    /// <summary>Offset, length and the XXH128 that this range must have when it is read back.</summary>
    VerifyBlock,

    /// <summary>A <see cref="FileEntry"/>.</summary>
    SetMetadata,

    /// <summary>A path.</summary>
    Remove,

    /// <summary>The <see cref="FolderDigest"/> that the copy must have.</summary>
    VerifyFolder,

    /// <summary>Ends a pass.</summary>
    End,
}
