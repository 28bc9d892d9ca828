using System.Globalization;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Docker;

/// <summary>Calls the exec endpoints of the Docker Engine API.</summary>
internal sealed class DockerExecApi(EngineHttpClient http) : IEngineExecApi
{
    public async Task<string> CreateAsync(string container, CreateExecRequest body, CancellationToken ct)
    {
        var created = await http.SendAsync(
            new EngineCallDescription("create an exec in container", container),
            HttpMethod.Post,
            EngineApiPath.FromSegments("containers", container, "exec"),
            EngineRequestBody.From(body, DockerJsonContext.Default.CreateExecRequest),
            DockerJsonContext.Default.CreateObjectResponse,
            ct
        );
        return created.Id;
    }

    public async Task<ExecProcessConnection> StartAsync(string exec, bool tty, CancellationToken ct)
    {
        var hijack = await http.HijackAsync(
            new EngineCallDescription("start exec", exec),
            EngineApiPath.FromSegments("exec", exec, "start"),
            EngineRequestBody.From(
                new StartExecRequest(Detach: false, tty),
                DockerJsonContext.Default.StartExecRequest
            ),
            ct
        );
        return new ExecProcessConnection(
            hijack.Stream,
            tty,
            hijack.CloseSending,
            hijack.Stream.CreateBrokenStreamError
        );
    }

    public async Task<ExecProcessConnection> AttachAsync(string container, bool tty, CancellationToken ct)
    {
        var path = EngineApiPath
            .FromSegments("containers", container, "attach")
            .With("stream", true)
            .With("stdin", true)
            .With("stdout", true)
            .With("stderr", true);
        var hijack = await http.HijackAsync(
            new EngineCallDescription("attach to container", container),
            path,
            body: null,
            ct
        );
        return new ExecProcessConnection(
            hijack.Stream,
            tty,
            hijack.CloseSending,
            hijack.Stream.CreateBrokenStreamError
        );
    }

    public Task StartDetachedAsync(string exec, bool tty, CancellationToken ct) =>
        http.SendAsync(
            new EngineCallDescription("start exec", exec),
            HttpMethod.Post,
            EngineApiPath.FromSegments("exec", exec, "start"),
            EngineRequestBody.From(new StartExecRequest(Detach: true, tty), DockerJsonContext.Default.StartExecRequest),
            ct
        );

    public Task ResizeAsync(string exec, int columns, int rows, CancellationToken ct) =>
        ResizeAsync(
            new("resize the terminal of exec", exec),
            EngineApiPath.FromSegments("exec", exec, "resize"),
            columns,
            rows,
            ct
        );

    public Task ResizeAttachedAsync(string container, int columns, int rows, CancellationToken ct) =>
        ResizeAsync(
            new("resize the terminal of container", container),
            EngineApiPath.FromSegments("containers", container, "resize"),
            columns,
            rows,
            ct
        );

    public Task<ExecDetails> InspectAsync(string exec, CancellationToken ct) =>
        http.SendAsync(
            new EngineCallDescription("inspect exec", exec),
            HttpMethod.Get,
            EngineApiPath.FromSegments("exec", exec, "json"),
            body: null,
            DockerJsonContext.Default.ExecDetails,
            ct
        );

    private Task ResizeAsync(
        EngineCallDescription call,
        EngineApiPath path,
        int columns,
        int rows,
        CancellationToken ct
    ) =>
        http.SendAsync(
            call,
            HttpMethod.Post,
            path.With("w", columns.ToString(CultureInfo.InvariantCulture))
                .With("h", rows.ToString(CultureInfo.InvariantCulture)),
            body: null,
            ct
        );
}
