using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Testing.Engine;

internal sealed class SimulatedVolumeApi(SimulatedEngineState state) : IEngineVolumeApi
{
    public async Task<VolumeDetails> CreateAsync(CreateVolumeRequest body, CancellationToken ct)
    {
        await state.Gate.EnterAsync(new EngineCallDescription("create volume", body.Name), ct);
        lock (state.Lock)
            return Ensure(state, body);
    }

    public async Task<VolumeDetails> InspectAsync(string volume, CancellationToken ct)
    {
        var call = new EngineCallDescription("inspect volume", volume);
        await state.Gate.EnterAsync(call, ct);
        lock (state.Lock)
            return Find(call, volume);
    }

    public async Task<IReadOnlyList<VolumeDetails>> ListAsync(EngineObjectFilter filter, CancellationToken ct)
    {
        var call = new EngineCallDescription("list volumes");
        await state.Gate.EnterAsync(call, ct);
        lock (state.Lock)
            return [.. state.Volumes.Values.Where(v => Matches(call, filter, v))];
    }

    public async Task RemoveAsync(string volume, bool force, CancellationToken ct)
    {
        var call = new EngineCallDescription("remove volume", volume);
        await state.Gate.EnterAsync(call, ct);
        lock (state.Lock)
        {
            // With force, the engine reports success for a missing volume, but still refuses to remove one in use.
            if (force && !state.Volumes.ContainsKey(volume))
                return;
            var found = Find(call, volume);
            if (state.Containers.Find(c => c.Volumes.Exists(v => v.Name == volume)) is { } user)
                throw SimulatedErrorFactory.Conflict(call, $"remove {volume}: volume is in use - [{user.Id}]");
            state.RemoveVolume(found.Name);
            state.Events.Publish(
                "volume",
                "destroy",
                volume,
                new Dictionary<string, string> { ["driver"] = found.Driver }
            );
        }
    }

    public async Task<IReadOnlyList<MeasuredVolume>> MeasureAsync(CancellationToken ct)
    {
        await state.Gate.EnterAsync(new EngineCallDescription("measure volumes"), ct);
        lock (state.Lock)
        {
            return
            [
                .. state.Volumes.Keys.Select(name => new MeasuredVolume(
                    name,
                    new VolumeUsageData(
                        state.VolumeFiles.GetValueOrDefault(name)?.Length ?? 0,
                        state.Containers.Count(c => c.Volumes.Exists(v => v.Name == name))
                    )
                )),
            ];
        }
    }

    /// <summary>Call only under the state's lock.</summary>
    public static VolumeDetails Ensure(SimulatedEngineState state, CreateVolumeRequest body)
    {
        if (state.Volumes.TryGetValue(body.Name, out var existing))
            return existing;
        var created = new VolumeDetails
        {
            Name = body.Name,
            Driver = body.Driver ?? "local",
            Mountpoint = $"{state.VolumesFolder ?? "/simulated/volumes"}/{body.Name}/_data",
            CreatedAt = state.Time.GetUtcNow(),
            Scope = "local",
            Options = body.DriverOpts,
            Labels = body.Labels,
        };
        if (state.VolumesFolder is not null)
            Directory.CreateDirectory(created.Mountpoint);
        state.Volumes.Add(body.Name, created);
        state.Events.Publish(
            "volume",
            "create",
            body.Name,
            new Dictionary<string, string> { ["driver"] = created.Driver }
        );
        return created;
    }

    private static bool Matches(EngineCallDescription call, EngineObjectFilter filter, VolumeDetails volume) =>
        filter.Terms.All(term =>
            term.Key switch
            {
                "label" => term.Value.TrueForAll(label => SimulatedEngineState.HasLabel(volume.Labels, label)),
                "name" => term.Value.Exists(n => volume.Name.Contains(n, StringComparison.Ordinal)),
                _ => throw SimulatedErrorFactory.BadRequest(call, $"Invalid filter '{term.Key}'"),
            }
        );

    private VolumeDetails Find(EngineCallDescription call, string volume) =>
        state.Volumes.GetValueOrDefault(volume)
        ?? throw SimulatedErrorFactory.NotFound(call, $"get {volume}: no such volume");
}
