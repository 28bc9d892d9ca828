using System.Security.Cryptography;
using System.Text;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Testing.Engine;

/// <summary>
/// All objects of a simulated engine. Hold <see cref="Lock"/> to read or change them, and do not await meanwhile.
/// </summary>
internal sealed class SimulatedEngineState(
    TimeProvider time,
    EngineFaultInjector gate,
    SimulatedEventStream events,
    string seed
)
{
    public Lock Lock { get; } = new();

    public TimeProvider Time => time;

    /// <summary>Whether lists show every container as created, as after a start on a full disk.</summary>
    public bool HasStaleList { get; set; }

    public EngineFaultInjector Gate => gate;

    public SimulatedEventStream Events => events;

    public int LastNumber { get; private set; }

    /// <summary>In order of creation.</summary>
    public List<SimulatedContainer> Containers { get; } = [];

    public List<SimulatedNetwork> Networks { get; } = [];

    public SortedDictionary<string, VolumeDetails> Volumes { get; } = new(StringComparer.Ordinal);

    /// <summary>The content of volumes as tar archives, by name. Those without any are empty.</summary>
    public Dictionary<string, byte[]> VolumeFiles { get; } = [];

    /// <summary>Where each volume gets a real folder, for markers, moves and backups; null for none.</summary>
    public string? VolumesFolder { get; set; }

    /// <summary>Called under the lock when a container has started or ended.</summary>
    public Action<ContainerDetails>? OnStartOrEnd { get; set; }

    /// <summary>Called under the lock when a container was created. That is when the engine fills empty volumes from the image.</summary>
    public Action<ContainerDetails>? OnCreate { get; set; }

    /// <summary>Images on the engine, by reference.</summary>
    public SortedDictionary<string, SimulatedImage> LocalImages { get; } = new(StringComparer.Ordinal);

    /// <summary>Images in the registry.</summary>
    public SortedDictionary<string, SimulatedImage> RemoteImages { get; } = new(StringComparer.Ordinal);

    /// <summary>Host ports that are used by a process outside of the engine.</summary>
    public SortedSet<int> ForeignPorts { get; } = [];

    /// <summary>Returns 64 hex digits that look like an engine's id and are the same in every run.</summary>
    public string CreateId() => ComputeDigest($"{seed}/{++LastNumber}");

    public static string ComputeDigest(string text) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));

    public SimulatedContainer GetContainer(EngineCallDescription call, string idOrName) =>
        Containers.Find(c => c.Id == idOrName || c.Name == idOrName.TrimStart('/'))
        ?? (Containers.FindAll(c => c.Id.StartsWith(idOrName, StringComparison.Ordinal)) is [var only] ? only : null)
        ?? throw SimulatedErrorFactory.NoSuchContainer(call, idOrName);

    public void RemoveVolume(string name)
    {
        VolumeFiles.Remove(name);
        if (Volumes.Remove(name) && VolumesFolder is not null)
            Directory.Delete(Path.Combine(VolumesFolder, name), recursive: true);
    }

    public SimulatedNetwork? GetNetwork(string idOrName) =>
        Networks.Find(n => n.Id == idOrName) ?? Networks.Find(n => n.Body.Name == idOrName);

    /// <param name="label"><c>key</c> or <c>key=value</c>.</param>
    public static bool HasLabel(IReadOnlyDictionary<string, string>? labels, string label)
    {
        var parts = label.Split('=', 2);
        return labels?.TryGetValue(parts[0], out var value) is true && (parts.Length == 1 || value == parts[1]);
    }

    /// <inheritdoc cref="SimulatedEngine.ServedManifests"/>
    public int ServedManifests { get; set; }

    /// <inheritdoc cref="SimulatedEngine.Logins"/>
    public IReadOnlyDictionary<string, string>? Logins { get; set; }

    /// <inheritdoc cref="SimulatedEngine.HasPublicImages"/>
    public bool HasPublicImages { get; set; }

    public void CheckLogin(EngineCallDescription call, EngineRegistryAuth? login)
    {
        if (login is null && HasPublicImages)
            return;
        if (Logins is not null && (login is null || Logins.GetValueOrDefault(login.UserName ?? "") != login.Password))
            throw SimulatedErrorFactory.ServerError(
                call,
                $"login attempt to https://{login?.Server}/v2/ failed with status: 401 Unauthorized"
            );
    }
}
