using Gantry.Manager.Changes;
using Gantry.Manager.Features.Apps.Stacks;
using Gantry.Manager.Transport;
using Gantry.Model.Provisioning;
using Gantry.Model.Stacks;

namespace Gantry.Manager.Features.Cluster.Provisioning;

/// <summary>Creates the volumes that a stack declares with <c>x-gantry.shared</c>, unless they exist.</summary>
internal sealed class SharedVolumeDeployHook : IStackDeployHook
{
    public void Apply(ChangeContext change, StackSpec stack, AccessLevel access)
    {
        foreach (var volume in stack.Volumes.Where(volume => volume.SharedOn is not null))
        {
            var existing = change.Tx.State.FindResource(ResourceKind.Volume, volume.Name);
            if (existing is { IsRemoved: false } && existing.Spec.Nodes[0] == volume.SharedOn)
                continue;
            if (access < AccessLevel.Admin)
                throw ApiProblemFactory.CreateForbidden(
                    $"Only an administrator can create the shared volume {volume.Name}: gantry volume create {volume.Name} --shared --node {volume.SharedOn}"
                );

            ResourceChanges.Put(
                change,
                ResourceKind.Volume,
                volume.Name,
                new ResourceSpec([volume.SharedOn!]) { Folder = existing?.Spec.Folder }
            );
        }
    }
}
