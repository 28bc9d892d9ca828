using System.Net;
using Gantry.Model.Services;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Testing.Engine;

/// <summary>
/// An engine without processes, for tests. Containers behave as their image says, on the given clock, and the same
/// calls always give the same ids, addresses and events. It rejects what the Docker Engine rejects, with the same
/// codes.
/// </summary>
internal sealed class SimulatedEngine : IEngine
{
    private readonly SimulatedEngineState _state;
    private readonly SimulatedEventStream _events;

    /// <param name="seed">Makes ids differ between engines; for example the node's name.</param>
    public SimulatedEngine(TimeProvider time, string seed, EngineTimeouts? timeouts = null)
    {
        Gate = new EngineFaultInjector(time, timeouts ?? EngineTimeouts.Default);
        _events = new SimulatedEventStream(time, Gate);
        _state = new SimulatedEngineState(time, Gate, _events, seed);
        Info = new EngineInfo
        {
            Id = seed,
            Name = seed,
            ServerVersion = "20.10.24-simulated",
            OperatingSystem = "Simulated",
            OsType = "linux",
            Architecture = "x86_64",
            Cpus = 4,
            MemTotal = 8L * 1024 * 1024 * 1024,
            CgroupDriver = "cgroupfs",
            CgroupVersion = "2",
            Runtimes = new Dictionary<string, EmptyObject> { ["runc"] = new() },
        };
        Containers = new SimulatedContainerApi(_state, () => Version);
        Execs = new SimulatedExecApi(_state);
        Images = new SimulatedImageApi(_state);
        Networks = new SimulatedNetworkApi(_state);
        Volumes = new SimulatedVolumeApi(_state);
        Json = new SimulatedJsonApi(this, _state);
        SimulatedNetworkApi.Add(_state, new CreateNetworkRequest("bridge"), IPNetwork.Parse("172.17.0.0/16"));
        SimulatedNetworkApi.Add(
            _state,
            new CreateNetworkRequest("host") { Driver = "host" },
            IPNetwork.Parse("0.0.0.0/32")
        );
        SimulatedNetworkApi.Add(
            _state,
            new CreateNetworkRequest("none") { Driver = "null" },
            IPNetwork.Parse("255.255.255.255/32")
        );
        _events.Forget();
    }

    /// <summary>Lets tests make the engine slow, failing, hanging or unreachable.</summary>
    public EngineFaultInjector Gate { get; }

    /// <summary>The engine's info about its host.</summary>
    public EngineInfo Info { get; set; }

    /// <summary>Passwords by user name; other logins and pulls are rejected. Null accepts every login.</summary>
    public IReadOnlyDictionary<string, string>? Logins
    {
        get => _state.Logins;
        set => _state.Logins = value;
    }

    /// <summary>Whether the registry serves a client without a login, although it refuses a wrong one.</summary>
    public bool HasPublicImages
    {
        get => _state.HasPublicImages;
        set => _state.HasPublicImages = value;
    }

    /// <summary>How many look-ups of a tag the registry has answered. Docker Hub counts each as a pull.</summary>
    public int ServedManifests => _state.ServedManifests;

    /// <inheritdoc cref="SimulatedEngineState.VolumesFolder"/>
    public string? VolumesFolder
    {
        get => _state.VolumesFolder;
        set => _state.VolumesFolder = value;
    }

    /// <inheritdoc cref="SimulatedEngineState.OnStartOrEnd"/>
    public Action<ContainerDetails>? OnStartOrEnd
    {
        get => _state.OnStartOrEnd;
        init => _state.OnStartOrEnd = value;
    }

    /// <inheritdoc cref="SimulatedEngineState.OnCreate"/>
    public Action<ContainerDetails>? OnCreate
    {
        get => _state.OnCreate;
        set => _state.OnCreate = value;
    }

    /// <summary>The Swarm of which this engine is a manager; null if it is in none.</summary>
    public SimulatedSwarm? Swarm { get; set; }

    public IEngineContainerApi Containers { get; }

    public IEngineExecApi Execs { get; }

    public IEngineImageApi Images { get; }

    public IEngineNetworkApi Networks { get; }

    public IEngineVolumeApi Volumes { get; }

    public IEngineJsonApi Json { get; }

    /// <summary>Adds an image that is available without a pull.</summary>
    /// <param name="image">Null derives the behaviour from the reference.</param>
    public void AddLocalImage(string reference, SimulatedImage? image = null)
    {
        lock (_state.Lock)
        {
            _state.LocalImages[ImageReferenceParser.WithTag(reference)] = image
                ?? SimulatedImage.FromReference(reference)
                ?? throw new ArgumentException(
                    $"The simulated engine reads what a container does from the name of its image, such as sim:exit-3-after-5s, and '{reference}' is no such name. Pass a SimulatedImage.",
                    nameof(image)
                );
        }
    }

    /// <summary>
    /// Adds an image that can be pulled. Not needed for those of <see cref="SimulatedImage.FromReference"/>.
    /// </summary>
    public void AddRemoteImage(string reference, SimulatedImage image)
    {
        lock (_state.Lock)
            _state.RemoteImages[ImageReferenceParser.WithTag(reference)] = image;
    }

    /// <summary>Marks a host port as used by a process outside of the engine.</summary>
    public void TakePort(int port)
    {
        lock (_state.Lock)
            _state.ForeignPorts.Add(port);
    }

    /// <summary>Stops the engine's process. As after SIGKILL, its events are lost when it comes back.</summary>
    /// <param name="withContainers">
    /// Also stops its containers, as when the machine fails or the engine shuts down properly.
    /// </param>
    public void GoDown(bool withContainers)
    {
        Gate.GoDown();
        lock (_state.Lock)
        {
            foreach (var container in _state.Containers.Where(_ => withContainers))
                container.End(exitCode: 137, isOutOfMemory: false);
            _events.Forget();
        }
    }

    public void ComeUp()
    {
        lock (_state.Lock)
        {
            if (!_state.Containers.Exists(container => container.IsRunning))
                _state.GetNetwork("bridge")!.Created = _state.Time.GetUtcNow();
        }

        Gate.ComeUp();
    }

    /// <summary>Works even while the engine is down.</summary>
    public List<ContainerDetails> ListContainers()
    {
        lock (_state.Lock)
            return _state.Containers.ConvertAll(container => container.GetDetails());
    }

    /// <summary>Lets the process of a container end by itself.</summary>
    public void EndContainer(string id, int exitCode)
    {
        lock (_state.Lock)
            _state.Containers.Single(container => container.Id == id).End(exitCode, isOutOfMemory: false);
    }

    /// <summary>Lets all pulls fail, until the fault of the gate is reset.</summary>
    public void CutOffRegistries() =>
        Gate.Fault = call =>
            $"{call}".Contains("pull image", StringComparison.Ordinal)
                ? SimulatedErrorFactory.ServerError(call, "connection refused")
                : null;

    /// <summary>Lets the calls fail that need disk space, until the fault of the gate is reset.</summary>
    public void RunOutOfSpace() =>
        Gate.Fault = call =>
            call.Operation.Split(' ')[0] is "pull" or "load" or "create" or "start"
                ? SimulatedErrorFactory.ServerError(call, "no space left on device")
                : null;

    /// <inheritdoc cref="SimulatedEngineState.HasStaleList"/>
    public void MakeListStale() => _state.HasStaleList = true;

    public void SetHealth(string id, bool isHealthy)
    {
        lock (_state.Lock)
            _state.Containers.Single(container => container.Id == id).Become(isHealthy ? "healthy" : "unhealthy");
    }

    /// <summary>A node reads it when it starts.</summary>
    public EngineApiVersion Version { get; set; } = EngineApiVersion.Oldest;

    public async Task<EngineApiVersion> PingAsync(CancellationToken ct)
    {
        await Gate.EnterAsync(new EngineCallDescription("answer a ping"), ct, Gate.Deadlines.Ping);
        return Version;
    }

    public async Task<EngineVersion> GetVersionAsync(CancellationToken ct)
    {
        await Gate.EnterAsync(new EngineCallDescription("return its version"), ct);
        return new EngineVersion
        {
            Version = Info.ServerVersion ?? "",
            ApiVersion = Version.ToString(),
            Os = "linux",
            Arch = "amd64",
        };
    }

    public async Task<EngineInfo> GetInfoAsync(CancellationToken ct)
    {
        await Gate.EnterAsync(new EngineCallDescription("return its system information"), ct);
        return Info;
    }

    public Task<byte[]> GetSecretAsync(string plugin, SecretProviderRequest request, CancellationToken ct) =>
        throw EngineException.CreateRefused(
            null,
            new EngineCallDescription("get a secret from plug-in", plugin),
            "it is not installed on this node"
        );

    public async Task CheckLoginAsync(EngineRegistryAuth login, CancellationToken ct)
    {
        var call = new EngineCallDescription("log in to registry", login.Server);
        await Gate.EnterAsync(call, ct);
        _state.CheckLogin(call, login);
    }

    public IAsyncEnumerable<EngineEvent> WatchEventsAsync(
        EngineObjectFilter filter,
        EngineTimestamp? since,
        CancellationToken ct
    ) => _events.ListenAsync(filter, since, ct);
}
