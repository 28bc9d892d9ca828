using Gantry.Model.Ids;
using Gantry.Wire;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Mapping;

namespace Gantry.Worker.Volumes;

/// <summary>Finds the tasks of a node without a manager whose data has been replaced meanwhile. See decision 0088.</summary>
internal static class StaleVolumeUsers
{
    /// <param name="stale">What other nodes have told. It may be outdated, because they may have no manager either.</param>
    /// <returns>The name of a stale volume for each task that mounts one.</returns>
    /// <exception cref="EngineException">The engine does not answer.</exception>
    public static async Task<Dictionary<TaskId, string>> FindAsync(
        NodeVolumeProvisioner volumes,
        IReadOnlyList<StaleVolume> stale,
        CancellationToken ct
    )
    {
        Dictionary<TaskId, string> users = [];
        foreach (var (name, generation) in stale)
        {
            if (await volumes.FindAsync(name, ct) is not { } volume)
                continue;
            if (VolumeFolder.Find(volume)?.ReadMarker()?.Generation > generation)
                continue;

            foreach (var container in await volumes.ListUsersAsync(name, ct))
            {
                if (GantryObjectLabels.FindTaskId(container.Labels) is { } task)
                    users[task] = name;
            }
        }

        return users;
    }
}
