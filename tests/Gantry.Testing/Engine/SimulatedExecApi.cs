using System.Buffers.Binary;
using System.Text;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Testing.Engine;

/// <summary>Simulated exec calls. Commands end with the result that their image defines.</summary>
internal sealed class SimulatedExecApi(SimulatedEngineState state) : IEngineExecApi
{
    private const int KilledExitCode = 137;

    private readonly SortedDictionary<
        string,
        (SimulatedContainer Container, CreateExecRequest Body, int? ExitCode)
    > _execs = new(StringComparer.Ordinal);

    public async Task<string> CreateAsync(string container, CreateExecRequest body, CancellationToken ct)
    {
        var call = new EngineCallDescription("create an exec in container", container);
        await state.Gate.EnterAsync(call, ct);
        lock (state.Lock)
        {
            var found = state.GetContainer(call, container);
            if (!found.IsRunning)
                throw SimulatedErrorFactory.Conflict(call, $"Container {found.Id} is not running");
            if (found.IsPaused)
                throw SimulatedErrorFactory.Conflict(
                    call,
                    $"Container {found.Id} is paused, unpause the container before exec"
                );
            var id = state.CreateId();
            _execs.Add(id, (found, body, ExitCode: null));
            return id;
        }
    }

    public async Task<ExecProcessConnection> StartAsync(string exec, bool tty, CancellationToken ct)
    {
        var call = new EngineCallDescription("start exec", exec);
        await state.Gate.EnterAsync(call, ct);
        var (container, body, outcome) = Begin(call, exec);
        if (outcome.Duration > TimeSpan.Zero)
            await state.Gate.DuringAsync(
                call,
                token => Task.WhenAny(Task.Delay(outcome.Duration, state.Time, token), container.Ended),
                ct
            );

        lock (state.Lock)
        {
            var code =
                !container.IsRunning ? KilledExitCode
                : IsRepeatedMkdir(container, body) ? 1
                : outcome.ExitCode;
            _execs[exec] = (container, body, code);
            if (outcome.ContainerExitCode is { } end)
                container.End(end, isOutOfMemory: false);
            var output = new SimulatedProcessConnection([
                .. BuildFrame(OutputStreamType.StandardOutput, outcome.Output, tty),
                .. BuildFrame(OutputStreamType.StandardError, outcome.Errors, tty),
            ]);
            var reader = outcome.OnInput is null ? null : new InputReadingConnection(output, outcome.OnInput);
            return new ExecProcessConnection(
                reader ?? (Stream)output,
                tty,
                closeInput: () => reader?.CloseInput(),
                createError: _ => EngineFaultInjector.Broken(call)
            );
        }
    }

    /// <summary>The output is empty, and ends at once.</summary>
    public async Task<ExecProcessConnection> AttachAsync(string container, bool tty, CancellationToken ct)
    {
        var call = new EngineCallDescription("attach to container", container);
        await state.Gate.EnterAsync(call, ct);
        return new(
            new SimulatedProcessConnection([]),
            tty,
            closeInput: () => { },
            createError: _ => EngineFaultInjector.Broken(call)
        );
    }

    public Task ResizeAttachedAsync(string container, int columns, int rows, CancellationToken ct) =>
        throw new NotSupportedException("Simulated containers have no terminal.");

    public async Task StartDetachedAsync(string exec, bool tty, CancellationToken ct) =>
        await (await StartAsync(exec, tty, ct)).DisposeAsync();

    public async Task ResizeAsync(string exec, int columns, int rows, CancellationToken ct)
    {
        var call = new EngineCallDescription("resize the terminal of exec", exec);
        await state.Gate.EnterAsync(call, ct);
        lock (state.Lock)
            Find(call, exec);
    }

    public async Task<ExecDetails> InspectAsync(string exec, CancellationToken ct)
    {
        var call = new EngineCallDescription("inspect exec", exec);
        await state.Gate.EnterAsync(call, ct);
        lock (state.Lock)
        {
            var (container, _, exitCode) = Find(call, exec);
            return new ExecDetails
            {
                Id = exec,
                ContainerId = container.Id,
                ExitCode = exitCode,
            };
        }
    }

    private (SimulatedContainer Container, CreateExecRequest Body, SimulatedCommandResult Outcome) Begin(
        EngineCallDescription call,
        string exec
    )
    {
        lock (state.Lock)
        {
            var (container, body, exitCode) = Find(call, exec);
            if (!container.IsRunning || exitCode is not null)
                throw SimulatedErrorFactory.Conflict(
                    call,
                    $"Container {container.Id} is not running, or the exec {exec} has already run"
                );
            return (container, body, container.Image.Exec(body.Cmd));
        }
    }

    private bool IsRepeatedMkdir(SimulatedContainer container, CreateExecRequest body) =>
        body.Cmd is ["mkdir", _]
        && _execs.Values.Any(done =>
            done.ExitCode == 0 && done.Container == container && done.Body.Cmd.SequenceEqual(body.Cmd)
        );

    private static byte[] BuildFrame(OutputStreamType stream, string text, bool tty)
    {
        var output = Encoding.UTF8.GetBytes(text);
        if (tty || output.Length == 0)
            return output;
        var framed = new byte[8 + output.Length];
        framed[0] = (byte)stream;
        BinaryPrimitives.WriteInt32BigEndian(framed.AsSpan(4), output.Length);
        output.CopyTo(framed, 8);
        return framed;
    }

    private (SimulatedContainer Container, CreateExecRequest Body, int? ExitCode) Find(
        EngineCallDescription call,
        string exec
    ) =>
        _execs.TryGetValue(exec, out var found)
            ? found
            : throw SimulatedErrorFactory.NotFound(call, $"No such exec instance: {exec}");
}
