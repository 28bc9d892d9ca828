using System.Runtime.CompilerServices;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Docker;

/// <summary>Client of the Docker Engine on this machine, through its REST API. Dispose it after use.</summary>
internal sealed class DockerEngine : IEngine, IDisposable
{
    private readonly EngineHttpClient _http;

    public DockerEngine(EngineAddress address, TimeProvider time, EngineTimeouts? timeouts = null)
    {
        _http = new EngineHttpClient(address, time, timeouts ?? EngineTimeouts.Default);
        Containers = new DockerContainerApi(_http);
        Execs = new DockerExecApi(_http);
        Images = new DockerImageApi(_http);
        Networks = new DockerNetworkApi(_http);
        Volumes = new DockerVolumeApi(_http);
        Json = new DockerJsonApi(_http);
    }

    public IEngineJsonApi Json { get; }

    public DockerContainerApi Containers { get; }

    public DockerExecApi Execs { get; }

    public DockerImageApi Images { get; }

    public DockerNetworkApi Networks { get; }

    public DockerVolumeApi Volumes { get; }

    IEngineContainerApi IEngine.Containers => Containers;

    IEngineExecApi IEngine.Execs => Execs;

    IEngineImageApi IEngine.Images => Images;

    IEngineNetworkApi IEngine.Networks => Networks;

    IEngineVolumeApi IEngine.Volumes => Volumes;

    public Task<EngineApiVersion> PingAsync(CancellationToken ct) => _http.PingAsync(ct);

    public Task<EngineVersion> GetVersionAsync(CancellationToken ct) =>
        _http.SendAsync(
            new EngineCallDescription("return its version"),
            HttpMethod.Get,
            EngineApiPath.FromSegments("version"),
            body: null,
            DockerJsonContext.Default.EngineVersion,
            ct
        );

    public Task<EngineInfo> GetInfoAsync(CancellationToken ct) => GetInfoAsync(version: null, ct);

    /// <returns>For example <c>iptables</c> or <c>nftables+firewalld</c>; null for an engine that has only iptables.</returns>
    public async Task<string?> FindFirewallBackendAsync(EngineVersion engine, CancellationToken ct) =>
        EngineApiVersion.Parse(engine.ApiVersion) >= EngineApiVersion.WithFirewallBackend
            ? (await GetInfoAsync(EngineApiVersion.WithFirewallBackend, ct)).FirewallBackend?.Driver
            : null;

    private Task<EngineInfo> GetInfoAsync(EngineApiVersion? version, CancellationToken ct) =>
        _http.SendAsync(
            new EngineCallDescription("return its system information"),
            HttpMethod.Get,
            EngineApiPath.FromSegments("info"),
            body: null,
            DockerJsonContext.Default.EngineInfo,
            ct,
            version
        );

    public async Task CheckLoginAsync(EngineRegistryAuth login, CancellationToken ct)
    {
        var call = new EngineCallDescription("log in to registry", login.Server);
        await RegistryAddressCheck.RunAsync(call, $"{login.Server}/", ct);
        await _http.SendAsync(
            call,
            HttpMethod.Post,
            EngineApiPath.FromSegments("auth"),
            EngineRequestBody.From(login, DockerJsonContext.Default.EngineRegistryAuth),
            ct
        );
    }

    public Task<byte[]> GetSecretAsync(string plugin, SecretProviderRequest request, CancellationToken ct) =>
        new SecretPluginClient(_http).GetAsync(plugin, request, ct);

    public async IAsyncEnumerable<EngineEvent> WatchEventsAsync(
        EngineObjectFilter filter,
        EngineTimestamp? since,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        var call = new EngineCallDescription("stream events");
        var path = EngineApiPath
            .FromSegments("events")
            .With("filters", filter.ToQuery())
            .With("since", since?.ToString());
        await using var stream = await _http.OpenAsync(
            call,
            HttpMethod.Get,
            path,
            body: null,
            _http.Deadlines.Call,
            idleTimeout: null,
            ct
        );
        await foreach (
            var engineEvent in _http.ReadValuesAsync(stream, call, DockerJsonContext.Default.EngineEvent, ct)
        )
            yield return engineEvent;

        // This stream ends only when the engine stops.
        throw stream.CreateBrokenStreamError("the event stream ended");
    }

    public void Dispose() => _http.Dispose();
}
