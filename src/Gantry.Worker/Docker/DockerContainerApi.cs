using System.Globalization;
using System.Runtime.CompilerServices;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Docker;

/// <summary>Calls the container endpoints of the Docker Engine API.</summary>
internal sealed class DockerContainerApi(EngineHttpClient http) : IEngineContainerApi
{
    public async Task<CreateContainerResponse> CreateAsync(
        string name,
        CreateContainerRequest body,
        string? platform,
        CancellationToken ct
    )
    {
        var call = new EngineCallDescription("create container", name);
        var version = await http.GetApiVersionAsync(ct);
        var fitting = UnsupportedFieldValidator.RemoveUnsupported(body, version);
        UnsupportedFieldValidator.EnsureSupported(call, version, UnsupportedFieldValidator.GetVersionedFields(fitting));
        var path = EngineApiPath.FromSegments("containers", "create").With("name", name).With("platform", platform);
        return await http.SendAsync(
            call,
            HttpMethod.Post,
            path,
            EngineRequestBody.From(fitting, DockerJsonContext.Default.CreateContainerRequest),
            DockerJsonContext.Default.CreateContainerResponse,
            ct
        );
    }

    public Task StartAsync(string container, CancellationToken ct) =>
        http.SendAsync(
            new EngineCallDescription("start container", container),
            HttpMethod.Post,
            EngineApiPath.FromSegments("containers", container, "start"),
            body: null,
            ct,
            http.Deadlines.Start
        );

    public async Task StopAsync(string container, TimeSpan grace, CancellationToken ct)
    {
        var seconds = Math.Max(0, Math.Ceiling(grace.TotalSeconds)).ToString(CultureInfo.InvariantCulture);
        await using var response = await http.OpenAsync(
            new EngineCallDescription("stop container", container),
            HttpMethod.Post,
            EngineApiPath.FromSegments("containers", container, "stop").With("t", seconds),
            body: null,
            grace + http.Deadlines.Call,
            idleTimeout: http.Deadlines.Call,
            ct
        );
    }

    public Task KillAsync(string container, string signal, CancellationToken ct) =>
        http.SendAsync(
            new EngineCallDescription("kill container", container),
            HttpMethod.Post,
            EngineApiPath.FromSegments("containers", container, "kill").With("signal", signal),
            body: null,
            ct
        );

    public Task PauseAsync(string container, CancellationToken ct) =>
        http.SendAsync(
            new EngineCallDescription("pause container", container),
            HttpMethod.Post,
            EngineApiPath.FromSegments("containers", container, "pause"),
            body: null,
            ct
        );

    public Task ResumeAsync(string container, CancellationToken ct) =>
        http.SendAsync(
            new EngineCallDescription("resume container", container),
            HttpMethod.Post,
            EngineApiPath.FromSegments("containers", container, "unpause"),
            body: null,
            ct
        );

    public Task<ContainerDetails> InspectAsync(string container, CancellationToken ct) =>
        http.SendAsync(
            new EngineCallDescription("inspect container", container),
            HttpMethod.Get,
            EngineApiPath.FromSegments("containers", container, "json"),
            body: null,
            DockerJsonContext.Default.ContainerDetails,
            ct
        );

    public async Task<IReadOnlyList<ContainerSummary>> ListAsync(
        EngineObjectFilter filter,
        bool all,
        CancellationToken ct
    ) =>
        await http.SendAsync(
            new EngineCallDescription("list containers"),
            HttpMethod.Get,
            EngineApiPath.FromSegments("containers", "json").With("all", all).With("filters", filter.ToQuery()),
            body: null,
            DockerJsonContext.Default.ContainerSummaries,
            ct
        );

    public Task RemoveAsync(string container, bool force, bool volumes, CancellationToken ct) =>
        http.SendAsync(
            new EngineCallDescription("remove container", container),
            HttpMethod.Delete,
            EngineApiPath.FromSegments("containers", container).With("force", force).With("v", volumes),
            body: null,
            ct
        );

    public async Task<Stream> ReadFilesAsync(string container, string path, CancellationToken ct) =>
        await http.OpenAsync(
            new EngineCallDescription("copy files from container", container),
            HttpMethod.Get,
            EngineApiPath.FromSegments("containers", container, "archive").With("path", path),
            body: null,
            http.Deadlines.PullSilence,
            http.Deadlines.PullSilence,
            ct
        );

    public async Task WriteFilesAsync(
        string container,
        string folder,
        Stream tar,
        bool keepsTypes,
        CancellationToken ct
    )
    {
        // As with an image load, the engine responds only after it has read everything.
        await using var response = await http.OpenAsync(
            new EngineCallDescription("copy files to container", container),
            HttpMethod.Put,
            EngineApiPath
                .FromSegments("containers", container, "archive")
                .With("path", folder)
                .With("noOverwriteDirNonDir", keepsTypes ? "true" : null),
            EngineRequestBody.FromTar(tar),
            Timeout.InfiniteTimeSpan,
            http.Deadlines.PullSilence,
            ct
        );
    }

    public async Task<ContainerExit> WaitAsync(string container, CancellationToken ct)
    {
        var call = new EngineCallDescription("wait for container", container);
        await using var stream = await http.OpenAsync(
            call,
            HttpMethod.Post,
            EngineApiPath.FromSegments("containers", container, "wait").With("condition", "not-running"),
            body: null,
            http.Deadlines.Call,
            idleTimeout: null,
            ct
        );
        await foreach (var exit in http.ReadValuesAsync(stream, call, DockerJsonContext.Default.ContainerExit, ct))
        {
            return exit.Error?.WaitText is { Length: > 0 } error
                ? throw EngineException.CreateRefused(status: null, call, error)
                : exit;
        }

        throw stream.CreateBrokenStreamError("the connection was closed before the container exited");
    }

    public async IAsyncEnumerable<OutputFrame> ReadLogsAsync(
        string container,
        ContainerLogQuery query,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        // The response itself does not indicate whether it has frames.
        var tty = (await InspectAsync(container, ct)).Config.Tty is true;
        var path = EngineApiPath
            .FromSegments("containers", container, "logs")
            .With("follow", query.Follow)
            .With("stdout", query.StandardOutput)
            .With("stderr", query.StandardError)
            .With("timestamps", query.Timestamps)
            .With("since", query.Since?.ToString())
            .With("until", query.Until?.ToString())
            .With("tail", query.Tail?.ToString(CultureInfo.InvariantCulture));
        await using var stream = await http.OpenAsync(
            new EngineCallDescription("read the logs of container", container),
            HttpMethod.Get,
            path,
            body: null,
            http.Deadlines.Call,
            idleTimeout: query.Follow ? null : http.Deadlines.Call,
            ct
        );
        await foreach (var frame in new OutputFrameReader(stream, stream.CreateBrokenStreamError).ReadAsync(tty, ct))
            yield return frame;
    }
}
