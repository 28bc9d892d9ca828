using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Docker;

/// <summary>Calls about named volumes.</summary>
internal interface IEngineVolumeApi
{
    /// <summary>
    /// Returns an existing volume of that name and driver unchanged: its labels identify its creator.
    /// </summary>
    Task<VolumeDetails> CreateAsync(CreateVolumeRequest body, CancellationToken ct);

    Task<VolumeDetails> InspectAsync(string volume, CancellationToken ct);

    Task<IReadOnlyList<VolumeDetails>> ListAsync(EngineObjectFilter filter, CancellationToken ct);

    /// <exception cref="EngineException">409 a container uses the volume.</exception>
    Task RemoveAsync(string volume, bool force, CancellationToken ct);

    /// <summary>Measures all volumes. The engine reads every folder for this, which may take minutes.</summary>
    Task<IReadOnlyList<MeasuredVolume>> MeasureAsync(CancellationToken ct);
}
