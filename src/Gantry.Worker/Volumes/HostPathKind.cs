namespace Gantry.Worker.Volumes;

/// <summary>What the source of a bind mount is on its node.</summary>
internal enum HostPathKind
{
    /// <summary>A folder on the node's own disks, or a path that cannot be examined.</summary>
    Folder,

    /// <summary>A file, socket or device of the node.</summary>
    File,

    /// <summary>Anything on a network file system.</summary>
    Network,
}
