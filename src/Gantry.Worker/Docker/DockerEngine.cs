using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Docker;

/// <summary>Client of the Docker Engine on this machine, through its REST API. Dispose it after use.</summary>
internal sealed class DockerEngine : IEngine, IDisposable
{
    private readonly EngineHttpClient _http;

    public DockerEngine(EngineAddress address, TimeProvider time, EngineTimeouts? deadlines = null)
    {
        _http = new EngineHttpClient(address, time, deadlines ?? EngineTimeouts.Default);
        Containers = new DockerContainerApi(_http);
        Execs = new DockerExecApi(_http);
        Images = new DockerImageApi(_http);
        Networks = new DockerNetworkApi(_http);
        Volumes = new DockerVolumeApi(_http);
    }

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

    public Task<EngineVersion> VersionAsync(CancellationToken ct) => _http.SendAsync(
        new EngineCallDescription("return its version"), HttpMethod.Get, EngineApiPath.Of("version"), body: null,
        DockerJsonContext.Default.EngineVersion, ct);

    public Task<EngineInfo> InfoAsync(CancellationToken ct) => _http.SendAsync(
        new EngineCallDescription("return its system information"), HttpMethod.Get, EngineApiPath.Of("info"), body: null,
        DockerJsonContext.Default.EngineInfo, ct);

    public async Task CheckLoginAsync(EngineRegistryAuth login, CancellationToken ct)
    {
        var call = new EngineCallDescription("log in to registry", login.Server);
        await RegistryAddressCheck.RunAsync(call, $"{login.Server}/", ct);
        await _http.SendAsync(call, HttpMethod.Post, EngineApiPath.Of("auth"), EngineRequestBody.From(login, DockerJsonContext.Default.EngineRegistryAuth), ct);
    }

    public Task<byte[]> GetSecretAsync(string plugin, SecretProviderRequest request, CancellationToken ct) => new SecretPluginClient(_http).GetAsync(plugin, request, ct);

    public async IAsyncEnumerable<EngineEvent> EventsAsync(
        EngineObjectFilter filter, EngineTimestamp? since, [EnumeratorCancellation] CancellationToken ct)
    {
        var call = new EngineCallDescription("stream events");
        var path = EngineApiPath.Of("events").With("filters", filter.ToQuery()).With("since", since?.ToString());
        await using var stream = await _http.OpenAsync(
            call, HttpMethod.Get, path, body: null, _http.Deadlines.Call, silence: null, ct);
        await foreach (var happened in _http.ReadValuesAsync(stream, call, DockerJsonContext.Default.EngineEvent, ct))
            yield return happened;

        // This stream ends only when the engine stops.
        throw stream.Broken("the event stream ended");
    }

    public void Dispose() => _http.Dispose();
}

internal sealed class DockerExecApi(EngineHttpClient http) : IEngineExecApi
{
    public async Task<string> CreateAsync(string container, CreateExecRequest body, CancellationToken ct)
    {
        var created = await http.SendAsync(
            new EngineCallDescription("create an exec in container", container), HttpMethod.Post,
            EngineApiPath.Of("containers", container, "exec"), EngineRequestBody.From(body, DockerJsonContext.Default.CreateExecRequest),
            DockerJsonContext.Default.CreateObjectResponse, ct);
        return created.Id;
    }

    public async Task<ExecProcessConnection> StartAsync(string exec, bool tty, CancellationToken ct)
    {
        var hijack = await http.HijackAsync(
            new EngineCallDescription("start exec", exec), EngineApiPath.Of("exec", exec, "start"),
            EngineRequestBody.From(new StartExecRequest(Detach: false, tty), DockerJsonContext.Default.StartExecRequest), ct);
        return new ExecProcessConnection(hijack.Stream, tty, hijack.CloseSending, hijack.Stream.Broken);
    }

    public async Task<ExecProcessConnection> AttachAsync(string container, bool tty, CancellationToken ct)
    {
        var path = EngineApiPath.Of("containers", container, "attach").With("stream", true).With("stdout", true).With("stderr", true);
        var hijack = await http.HijackAsync(new EngineCallDescription("attach to container", container), path, body: null, ct);
        return new ExecProcessConnection(hijack.Stream, tty, hijack.CloseSending, hijack.Stream.Broken);
    }

    public Task StartDetachedAsync(string exec, bool tty, CancellationToken ct) => http.SendAsync(
        new EngineCallDescription("start exec", exec), HttpMethod.Post, EngineApiPath.Of("exec", exec, "start"),
        EngineRequestBody.From(new StartExecRequest(Detach: true, tty), DockerJsonContext.Default.StartExecRequest), ct);

    public Task ResizeAsync(string exec, int columns, int rows, CancellationToken ct) => http.SendAsync(
        new EngineCallDescription("resize the terminal of exec", exec), HttpMethod.Post,
        EngineApiPath.Of("exec", exec, "resize")
            .With("w", columns.ToString(CultureInfo.InvariantCulture))
            .With("h", rows.ToString(CultureInfo.InvariantCulture)),
        body: null, ct);

    public Task<ExecDetails> InspectAsync(string exec, CancellationToken ct) => http.SendAsync(
        new EngineCallDescription("inspect exec", exec), HttpMethod.Get, EngineApiPath.Of("exec", exec, "json"), body: null,
        DockerJsonContext.Default.ExecDetails, ct);
}

internal sealed class DockerNetworkApi(EngineHttpClient http) : IEngineNetworkApi
{
    public async Task<string> CreateAsync(CreateNetworkRequest body, CancellationToken ct)
    {
        var created = await http.SendAsync(
            new EngineCallDescription("create network", body.Name), HttpMethod.Post, EngineApiPath.Of("networks", "create"),
            EngineRequestBody.From(body, DockerJsonContext.Default.CreateNetworkRequest), DockerJsonContext.Default.CreateObjectResponse, ct);
        return created.Id;
    }

    public Task<NetworkDetails> InspectAsync(string network, CancellationToken ct) => http.SendAsync(
        new EngineCallDescription("inspect network", network), HttpMethod.Get, EngineApiPath.Of("networks", network), body: null,
        DockerJsonContext.Default.NetworkDetails, ct);

    public async Task<IReadOnlyList<NetworkDetails>> ListAsync(EngineObjectFilter filter, CancellationToken ct) =>
        await http.SendAsync(
            new EngineCallDescription("list networks"), HttpMethod.Get,
            EngineApiPath.Of("networks").With("filters", filter.ToQuery()), body: null, DockerJsonContext.Default.NetworkList, ct);

    public Task RemoveAsync(string network, CancellationToken ct) => http.SendAsync(
        new EngineCallDescription("remove network", network), HttpMethod.Delete, EngineApiPath.Of("networks", network), body: null, ct);

    public async Task ConnectAsync(string network, string container, EndpointSettings endpoint, CancellationToken ct)
    {
        var call = new EngineCallDescription($"connect container '{container}' to network", network);
        UnsupportedFieldValidator.Demand(call, await http.VersionAsync(ct), UnsupportedFieldValidator.Of(endpoint));
        await http.SendAsync(
            call, HttpMethod.Post, EngineApiPath.Of("networks", network, "connect"),
            EngineRequestBody.From(new ConnectNetworkRequest(container, endpoint), DockerJsonContext.Default.ConnectNetworkRequest), ct);
    }

    public Task DisconnectAsync(string network, string container, bool force, CancellationToken ct) => http.SendAsync(
        new EngineCallDescription($"disconnect container '{container}' from network", network), HttpMethod.Post,
        EngineApiPath.Of("networks", network, "disconnect"),
        EngineRequestBody.From(new DisconnectNetworkRequest(container, force), DockerJsonContext.Default.DisconnectNetworkRequest), ct);
}

internal sealed class DockerVolumeApi(EngineHttpClient http) : IEngineVolumeApi
{
    public Task<VolumeDetails> CreateAsync(CreateVolumeRequest body, CancellationToken ct) => http.SendAsync(
        new EngineCallDescription("create volume", body.Name), HttpMethod.Post, EngineApiPath.Of("volumes", "create"),
        EngineRequestBody.From(body, DockerJsonContext.Default.CreateVolumeRequest), DockerJsonContext.Default.VolumeDetails, ct);

    public Task<VolumeDetails> InspectAsync(string volume, CancellationToken ct) => http.SendAsync(
        new EngineCallDescription("inspect volume", volume), HttpMethod.Get, EngineApiPath.Of("volumes", volume), body: null,
        DockerJsonContext.Default.VolumeDetails, ct);

    public async Task<IReadOnlyList<VolumeDetails>> ListAsync(EngineObjectFilter filter, CancellationToken ct)
    {
        var list = await http.SendAsync(
            new EngineCallDescription("list volumes"), HttpMethod.Get,
            EngineApiPath.Of("volumes").With("filters", filter.ToQuery()), body: null, DockerJsonContext.Default.VolumeList, ct);
        return list.Volumes ?? [];
    }

    public Task RemoveAsync(string volume, bool force, CancellationToken ct) => http.SendAsync(
        new EngineCallDescription("remove volume", volume), HttpMethod.Delete,
        EngineApiPath.Of("volumes", volume).With("force", force), body: null, ct);

    public async Task<IReadOnlyList<MeasuredVolume>> MeasureAsync(CancellationToken ct)
    {
        // Engines before API 1.42 ignore the type, and measure images and containers too.
        await using var answer = await http.OpenAsync(
            new EngineCallDescription("measure volumes"), HttpMethod.Get, EngineApiPath.Of("system", "df").With("type", "volume"), body: null,
            http.Deadlines.PullSilence, http.Deadlines.PullSilence, ct);
        return (await JsonSerializer.DeserializeAsync(answer, DockerJsonContext.Default.EngineDiskUsage, ct))?.Volumes ?? [];
    }
}

/// <summary>The engine's socket. Only unix sockets: whoever can reach an engine over TCP is root.</summary>
internal sealed record EngineAddress(string SocketPath)
{
    private const string Scheme = "unix://";

    public static readonly EngineAddress Default = new("/var/run/docker.sock");

    /// <summary>Uses the flag, else <c>DOCKER_HOST</c>, else the default socket.</summary>
    /// <exception cref="FormatException">The text is not <c>unix://</c> and an absolute path.</exception>
    public static EngineAddress From(string? flag, string? dockerHost)
    {
        if (!string.IsNullOrEmpty(flag))
            return Parse(flag, "--engine");
        return string.IsNullOrEmpty(dockerHost) ? Default : Parse(dockerHost, "DOCKER_HOST");
    }

    public override string ToString() => Scheme + SocketPath;

    private static EngineAddress Parse(string text, string source)
    {
        var path = text.StartsWith(Scheme, StringComparison.Ordinal) ? text[Scheme.Length..] : "";
        return path.StartsWith('/')
            ? new EngineAddress(path)
            : throw new FormatException(
                $"{source} is '{text}', but only Unix sockets are supported. Use an address such as unix:///path/to/docker.sock.");
    }
}
