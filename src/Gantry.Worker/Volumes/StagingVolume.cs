using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Volumes;

/// <summary>Holds the data of a move or a restore until it is complete. Its user must hold the volume's transfer lock.</summary>
internal sealed class StagingVolume(IEngine engine, NodeVolumeProvisioner volumes, string volume)
{
    /// <summary>The label that marks it. Its value is the cluster ID.</summary>
    public const string Label = "dev.gantry.incoming";

    private const string Prefix = "gantry-incoming.";

    /// <summary>Removes those whose worker was killed.</summary>
    /// <exception cref="EngineException">The removal failed; retry later.</exception>
    public static async Task RemoveAbandonedAsync(IEngine engine, NodeVolumeProvisioner volumes, CancellationToken ct)
    {
        var found = await engine.Volumes.ListAsync(EngineObjectFilter.FromLabel($"{Label}={volumes.ClusterId}"), ct);
        foreach (var staging in found.Where(staging => staging.Name.StartsWith(Prefix, StringComparison.Ordinal)))
        {
            var volume = staging.Name[Prefix.Length..];
            await volumes.Transfers.RunIfIdleAsync(volume, () =>
                new StagingVolume(engine, volumes, volume).RemoveAsync(ct)
            );
        }
    }

    /// <summary>Creates it empty, in place of an earlier one.</summary>
    public async Task<VolumeDetails> CreateAsync(CancellationToken ct)
    {
        await RemoveAsync(ct);
        var request = new CreateVolumeRequest(Prefix + volume)
        {
            Labels = new Dictionary<string, string> { [Label] = volumes.ClusterId },
        };
        return await engine.Volumes.CreateAsync(request, ct);
    }

    /// <returns>Why it failed, or null. An exception would hide why the transfer has failed.</returns>
    public async Task<string?> TryRemoveAsync()
    {
        try
        {
            await RemoveAsync(CancellationToken.None);
            return null;
        }
        catch (EngineException ex)
        {
            return $"The volume {Prefix}{volume} remains on the target: {ex.Message}";
        }
    }

    private async Task RemoveAsync(CancellationToken ct)
    {
        var staging = await engine.Volumes.ListAsync(EngineObjectFilter.FromLabel(Label), ct);
        if (staging.Any(found => found.Name == Prefix + volume))
            await engine.Volumes.RemoveAsync(Prefix + volume, force: false, ct);
    }
}
