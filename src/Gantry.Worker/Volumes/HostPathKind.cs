namespace Gantry.Worker.Volumes;

/// <summary>What the source of a bind mount is on its node.</summary>
internal enum HostPathKind
{
    /// <summary>A folder with content on the node's own disks.</summary>
    Folder,

    /// <summary>A path that is empty, missing or cannot be examined. It may be a mount point whose file system is not there yet.</summary>
    EmptyFolder,

    /// <summary>A file, socket or device of the node.</summary>
    File,

    /// <summary>Anything on a network file system.</summary>
    Network,
}
