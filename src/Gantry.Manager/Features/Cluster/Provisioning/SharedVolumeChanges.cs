using Gantry.Manager.Features.Data.Volumes;
using Gantry.Manager.Transport;
using Gantry.Model.Provisioning;
using Gantry.Model.Volumes;
using Gantry.Store;

namespace Gantry.Manager.Features.Cluster.Provisioning;

/// <summary>Keeps the record through which the orchestrator sees a shared volume: an ordinary NFS volume. Pure.</summary>
internal static class SharedVolumeChanges
{
    /// <exception cref="ApiProblemException">Tasks would switch from the data of another volume to an empty one.</exception>
    public static void RequireUnusedName(Snapshot state, string name)
    {
        if (VolumeItemMapper.IsNameTaken(state, name))
            throw ApiProblemFactory.CreateConflict(
                $"Volume '{name}' already exists, and is not shared. Choose another name, and copy the data with 'gantry volume backup' and 'gantry volume restore'."
            );
    }

    public static void EnsureRecord(Transaction tx, ProvisionedResource resource)
    {
        if (tx.State.FindVolume(resource.Name) is not null)
            return;

        var server = resource.Members[0];
        var spec = new VolumeSpec(resource.Name)
        {
            SharedOn = server.Name,
            WaitReason = $"Shared volume {resource.Name} is not exported yet. See 'gantry volume ls --shared'.",
            Options = new SortedDictionary<string, string>(StringComparer.Ordinal)
            {
                ["type"] = "nfs",
                ["o"] = $"addr={server.Address},port={ProvisionedResource.NfsPort},nfsvers=4.1,hard",
                ["device"] = $":/{resource.Name}",
            },
        };
        tx.Put(new Volume(Stack: null, spec, []) { IsStandalone = true });
    }

    /// <summary>Lets the tasks that wait for the volume mount it.</summary>
    public static void MarkExported(Transaction tx, string name)
    {
        if (tx.State.FindVolume(name) is { Spec.WaitReason: not null } volume)
            tx.Put(volume with { Spec = volume.Spec with { WaitReason = null } });
    }
}
