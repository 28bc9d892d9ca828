using System.Text.Json;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Docker;

/// <summary>Calls the volume endpoints of the Docker Engine API.</summary>
internal sealed class DockerVolumeApi(EngineHttpClient http) : IEngineVolumeApi
{
    public Task<VolumeDetails> CreateAsync(CreateVolumeRequest body, CancellationToken ct) =>
        http.SendAsync(
            new EngineCallDescription("create volume", body.Name),
            HttpMethod.Post,
            EngineApiPath.FromSegments("volumes", "create"),
            EngineRequestBody.From(body, DockerJsonContext.Default.CreateVolumeRequest),
            DockerJsonContext.Default.VolumeDetails,
            ct
        );

    public Task<VolumeDetails> InspectAsync(string volume, CancellationToken ct) =>
        http.SendAsync(
            new EngineCallDescription("inspect volume", volume),
            HttpMethod.Get,
            EngineApiPath.FromSegments("volumes", volume),
            body: null,
            DockerJsonContext.Default.VolumeDetails,
            ct
        );

    public async Task<IReadOnlyList<VolumeDetails>> ListAsync(EngineObjectFilter filter, CancellationToken ct)
    {
        var list = await http.SendAsync(
            new EngineCallDescription("list volumes"),
            HttpMethod.Get,
            EngineApiPath.FromSegments("volumes").With("filters", filter.ToQuery()),
            body: null,
            DockerJsonContext.Default.VolumeList,
            ct
        );
        return list.Volumes ?? [];
    }

    public Task RemoveAsync(string volume, bool force, CancellationToken ct) =>
        http.SendAsync(
            new EngineCallDescription("remove volume", volume),
            HttpMethod.Delete,
            EngineApiPath.FromSegments("volumes", volume).With("force", force),
            body: null,
            ct
        );

    public async Task<IReadOnlyList<MeasuredVolume>> MeasureAsync(CancellationToken ct)
    {
        // Engines before API 1.42 ignore the type, and measure images and containers too.
        await using var response = await http.OpenAsync(
            new EngineCallDescription("measure volumes"),
            HttpMethod.Get,
            EngineApiPath.FromSegments("system", "df").With("type", "volume"),
            body: null,
            http.Deadlines.PullSilence,
            http.Deadlines.PullSilence,
            ct
        );
        return (await JsonSerializer.DeserializeAsync(response, DockerJsonContext.Default.EngineDiskUsage, ct))?.Volumes
            ?? [];
    }
}
