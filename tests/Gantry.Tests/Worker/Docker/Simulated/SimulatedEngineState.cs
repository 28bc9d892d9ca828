using System.Net;
using System.Security.Cryptography;
using System.Text;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Tests.Worker.Docker.Simulated;

/// <summary>All objects of a simulated engine. Hold <see cref="Lock"/> to read or change them, and do not await meanwhile.</summary>
internal sealed class SimulatedEngineState(TimeProvider time, EngineFaultInjector gate, SimulatedEventStream events, string seed)
{
    public Lock Lock { get; } = new();

    public TimeProvider Time => time;

    public EngineFaultInjector Gate => gate;

    public SimulatedEventStream Events => events;

    public int LastNumber { get; private set; }

    /// <summary>In order of creation.</summary>
    public List<SimulatedContainer> Containers { get; } = [];

    public List<SimulatedNetwork> Networks { get; } = [];

    public SortedDictionary<string, VolumeDetails> Volumes { get; } = new(StringComparer.Ordinal);

    /// <summary>The content of volumes as tar archives, by name. Those without any are empty.</summary>
    public Dictionary<string, byte[]> VolumeFiles { get; } = [];

    /// <summary>Images on the engine, by reference.</summary>
    public SortedDictionary<string, SimulatedImage> LocalImages { get; } = new(StringComparer.Ordinal);

    /// <summary>Images in the registry.</summary>
    public SortedDictionary<string, SimulatedImage> RemoteImages { get; } = new(StringComparer.Ordinal);

    /// <summary>Host ports that are used by a process outside of the engine.</summary>
    public SortedSet<int> ForeignPorts { get; } = [];

    /// <summary>Returns 64 hex digits that look like an engine's id and are the same in every run.</summary>
    public string NextId() => Digest($"{seed}/{++LastNumber}");

    public static string Digest(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));

    public SimulatedContainer Container(EngineCallDescription call, string idOrName) =>
        Containers.Find(c => c.Id == idOrName || c.Name == idOrName.TrimStart('/'))
        ?? (Containers.FindAll(c => c.Id.StartsWith(idOrName, StringComparison.Ordinal)) is [var only] ? only : null)
        ?? throw SimulatedErrorFactory.NoSuchContainer(call, idOrName);

    public SimulatedNetwork? Network(string idOrName) =>
        Networks.Find(n => n.Id == idOrName) ?? Networks.Find(n => n.Body.Name == idOrName);

    /// <param name="label"><c>key</c> or <c>key=value</c>.</param>
    public static bool HasLabel(IReadOnlyDictionary<string, string>? labels, string label)
    {
        var parts = label.Split('=', 2);
        return labels?.TryGetValue(parts[0], out var value) is true && (parts.Length == 1 || value == parts[1]);
    }
}

/// <summary>Errors with the wording and codes of engine 20.10, which the contract tests compare.</summary>
internal static class SimulatedErrorFactory
{
    public static EngineException NotFound(EngineCallDescription call, string what) =>
        EngineException.Refused(HttpStatusCode.NotFound, call, what);

    public static EngineException NoSuchContainer(EngineCallDescription call, string container) =>
        NotFound(call, $"No such container: {container}");

    public static EngineException Conflict(EngineCallDescription call, string what) =>
        EngineException.Refused(HttpStatusCode.Conflict, call, what);

    public static EngineException Forbidden(EngineCallDescription call, string what) =>
        EngineException.Refused(HttpStatusCode.Forbidden, call, what);

    public static EngineException BadRequest(EngineCallDescription call, string what) =>
        EngineException.Refused(HttpStatusCode.BadRequest, call, what);

    public static EngineException ServerError(EngineCallDescription call, string what) =>
        EngineException.Refused(HttpStatusCode.InternalServerError, call, what);
}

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
            state.Volumes.Remove(found.Name);
            state.VolumeFiles.Remove(found.Name);
            state.Events.Publish("volume", "destroy", volume, new Dictionary<string, string> { ["driver"] = found.Driver });
        }
    }

    public async Task<IReadOnlyList<MeasuredVolume>> MeasureAsync(CancellationToken ct)
    {
        await state.Gate.EnterAsync(new EngineCallDescription("measure volumes"), ct);
        lock (state.Lock)
        {
            return
            [
                .. state.Volumes.Keys.Select(name => new MeasuredVolume(name, new VolumeUsageData(
                    state.VolumeFiles.GetValueOrDefault(name)?.Length ?? 0, state.Containers.Count(c => c.Volumes.Exists(v => v.Name == name))))),
            ];
        }
    }

    /// <summary>Call only under the state's lock.</summary>
    public static VolumeDetails Ensure(SimulatedEngineState state, CreateVolumeRequest body)
    {
        if (state.Volumes.TryGetValue(body.Name, out var existing))
            return existing;
        var made = new VolumeDetails
        {
            Name = body.Name,
            Driver = body.Driver ?? "local",
            Mountpoint = $"/simulated/volumes/{body.Name}/_data",
            CreatedAt = state.Time.GetUtcNow(),
            Scope = "local",
            Options = body.DriverOpts,
            Labels = body.Labels,
        };
        state.Volumes.Add(body.Name, made);
        state.Events.Publish("volume", "create", body.Name, new Dictionary<string, string> { ["driver"] = made.Driver });
        return made;
    }

    private static bool Matches(EngineCallDescription call, EngineObjectFilter filter, VolumeDetails volume) =>
        filter.Terms.All(term => term.Key switch
        {
            "label" => term.Value.TrueForAll(label => SimulatedEngineState.HasLabel(volume.Labels, label)),
            "name" => term.Value.Exists(n => volume.Name.Contains(n, StringComparison.Ordinal)),
            _ => throw SimulatedErrorFactory.BadRequest(call, $"Invalid filter '{term.Key}'"),
        });

    private VolumeDetails Find(EngineCallDescription call, string volume) =>
        state.Volumes.GetValueOrDefault(volume) ?? throw SimulatedErrorFactory.NotFound(call, $"get {volume}: no such volume");
}
