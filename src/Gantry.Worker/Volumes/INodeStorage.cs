using Gantry.Worker.Docker;

namespace Gantry.Worker.Volumes;

/// <summary>The volumes and host folders of a node, for the work that moves, saves and restores their data.</summary>
internal interface INodeStorage
{
    IEngine Engine { get; }

    string ClusterId { get; }

    NodeVolumeProvisioner Volumes { get; }

    VolumeArchiver VolumeContents { get; }

    HostFolderInspector HostFolders { get; }
}
