using System.Runtime.CompilerServices;
using System.Text;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Testing.Engine;

internal sealed class SimulatedContainerApi(SimulatedEngineState state, Func<EngineApiVersion> getVersion)
    : IEngineContainerApi
{
    /// <summary>
    /// The engine's warning on kernels since 5.0, which have no Block I/O weight. The simulated engine acts as if it
    /// ran on one.
    /// </summary>
    public const string WeightDiscarded =
        "Your kernel does not support Block I/O weight or the cgroup is not mounted. Weight discarded.";

    public async Task<CreateContainerResponse> CreateAsync(
        string name,
        CreateContainerRequest body,
        string? platform,
        CancellationToken ct
    )
    {
        var call = new EngineCallDescription("create container", name);
        body = UnsupportedFieldValidator.RemoveUnsupported(body, getVersion());
        UnsupportedFieldValidator.EnsureSupported(
            call,
            getVersion(),
            UnsupportedFieldValidator.GetVersionedFields(body)
        );
        await state.Gate.EnterAsync(call, ct);
        lock (state.Lock)
        {
            var (_, imageId, image) = SimulatedImageApi.Find(state, call, body.Image ?? "");
            if (state.Containers.Find(c => c.Name == name) is { } other)
            {
                throw SimulatedErrorFactory.Conflict(
                    call,
                    $"Conflict. The container name \"/{name}\" is already in use by container \"{other.Id}\". "
                        + "You have to remove (or rename) that container to be able to reuse that name."
                );
            }

            if (body.HostConfig?.RestartPolicy?.Name is not (null or "" or "no"))
                throw SimulatedErrorFactory.BadRequest(
                    call,
                    "the simulated engine only supports the restart policy 'no'"
                );

            var container = new SimulatedContainer(
                state,
                state.CreateId(),
                state.LastNumber,
                name,
                body,
                image.SelectBehaviour(body),
                imageId
            );
            SimulatedHostResourceAllocator.Attach(state, container);
            state.Containers.Add(container);
            container.Publish("create");
            state.OnCreate?.Invoke(container.GetDetails());
            return new CreateContainerResponse
            {
                Id = container.Id,
                Warnings = body.HostConfig?.BlkioWeight > 0 ? [WeightDiscarded] : [],
            };
        }
    }

    public async Task StartAsync(string container, CancellationToken ct)
    {
        var call = new EngineCallDescription("start container", container);
        await state.Gate.EnterAsync(call, ct);
        lock (state.Lock)
        {
            var found = state.GetContainer(call, container);
            if (found.IsRunning)
                return;
            try
            {
                if (found.Image.StartError is { } reason)
                    throw SimulatedErrorFactory.BadRequest(call, reason);
                SimulatedHostResourceAllocator.Occupy(state, call, found);
            }
            catch (EngineException ex)
            {
                found.Fail(ex.Reason);
                throw;
            }

            found.Start();
        }
    }

    public async Task StopAsync(string container, TimeSpan grace, CancellationToken ct)
    {
        var call = new EngineCallDescription("stop container", container);
        await state.Gate.EnterAsync(call, ct, grace + state.Gate.Deadlines.Call);
        Task ended;
        lock (state.Lock)
        {
            var found = state.GetContainer(call, container);
            if (!found.IsRunning)
                return;
            found.Stop(grace);
            ended = found.Ended;
        }

        await state.Gate.DuringAsync(call, ended.WaitAsync, ct);
        lock (state.Lock)
            state.Containers.Find(c => c.Id == container || c.Name == container)?.Publish("stop");
    }

    public async Task KillAsync(string container, string signal, CancellationToken ct)
    {
        var call = new EngineCallDescription("kill container", container);
        await state.Gate.EnterAsync(call, ct);
        lock (state.Lock)
        {
            var found = state.GetContainer(call, container);
            if (!found.IsRunning)
                throw SimulatedErrorFactory.Conflict(
                    call,
                    $"Cannot kill container: {container}: Container {found.Id} is not running"
                );
            found.Signal(signal);
        }
    }

    public async Task PauseAsync(string container, CancellationToken ct)
    {
        var call = new EngineCallDescription("pause container", container);
        await state.Gate.EnterAsync(call, ct);
        lock (state.Lock)
        {
            var found = state.GetContainer(call, container);
            if (!found.IsRunning || found.IsPaused)
                throw SimulatedErrorFactory.Conflict(
                    call,
                    $"Container {found.Id} is {(found.IsPaused ? "already paused" : "not running")}"
                );
            found.Pause();
            found.Publish("pause");
        }
    }

    public async Task ResumeAsync(string container, CancellationToken ct)
    {
        var call = new EngineCallDescription("resume container", container);
        await state.Gate.EnterAsync(call, ct);
        lock (state.Lock)
        {
            var found = state.GetContainer(call, container);
            if (!found.IsPaused)
                throw SimulatedErrorFactory.ServerError(call, $"Container {found.Id} is not paused");
            found.Unpause();
            found.Publish("unpause");
        }
    }

    public async Task<ContainerDetails> InspectAsync(string container, CancellationToken ct)
    {
        var call = new EngineCallDescription("inspect container", container);
        await state.Gate.EnterAsync(call, ct);
        lock (state.Lock)
            return state.GetContainer(call, container).GetDetails();
    }

    public async Task<IReadOnlyList<ContainerSummary>> ListAsync(
        EngineObjectFilter filter,
        bool all,
        CancellationToken ct
    )
    {
        var call = new EngineCallDescription("list containers");
        await state.Gate.EnterAsync(call, ct);
        lock (state.Lock)
        {
            // Newest first, as the engine does it.
            return
            [
                .. state
                    .Containers.AsEnumerable()
                    .Reverse()
                    .Where(c => all || (c.IsRunning && !state.HasStaleList) || filter.Terms.ContainsKey("status"))
                    .Where(c => Matches(call, filter, c))
                    .Select(c => state.HasStaleList ? c.GetSummary() with { State = "created" } : c.GetSummary()),
            ];
        }
    }

    public async Task RemoveAsync(string container, bool force, bool volumes, CancellationToken ct)
    {
        var call = new EngineCallDescription("remove container", container);
        await state.Gate.EnterAsync(call, ct);
        lock (state.Lock)
        {
            var found = state.GetContainer(call, container);
            if (found.IsRunning && !force)
            {
                throw SimulatedErrorFactory.Conflict(
                    call,
                    $"You cannot remove a running container {found.Id}. "
                        + "Stop the container before attempting removal or force remove"
                );
            }

            if (found.IsRunning)
                found.Signal("SIGKILL");
            state.Containers.Remove(found);
            foreach (var volume in found.Volumes.Where(v => volumes && v.IsAnonymous))
                state.RemoveVolume(volume.Name);
            found.Publish("destroy");
        }
    }

    public async Task<Stream> ReadFilesAsync(string container, string path, CancellationToken ct)
    {
        var call = new EngineCallDescription("copy files from container", container);
        await state.Gate.EnterAsync(call, ct);
        lock (state.Lock)
            return SimulatedVolumeFiles.Read(state, call, state.GetContainer(call, container), path);
    }

    public async Task WriteFilesAsync(
        string container,
        string folder,
        Stream tar,
        bool keepsTypes,
        CancellationToken ct
    )
    {
        var call = new EngineCallDescription("copy files to container", container);
        await state.Gate.EnterAsync(call, ct);
        var archive = new MemoryStream();
        await tar.CopyToAsync(archive, ct);
        lock (state.Lock)
            SimulatedVolumeFiles.Write(state, call, state.GetContainer(call, container), folder, archive.ToArray());
    }

    public async Task<ContainerExit> WaitAsync(string container, CancellationToken ct)
    {
        var call = new EngineCallDescription("wait for container", container);
        await state.Gate.EnterAsync(call, ct);
        SimulatedContainer found;
        Task ended;
        lock (state.Lock)
        {
            found = state.GetContainer(call, container);
            ended = found.IsRunning ? found.Ended : Task.CompletedTask;
        }

        await state.Gate.DuringAsync(call, ended.WaitAsync, ct);
        return new ContainerExit(found.ExitCode);
    }

    public async IAsyncEnumerable<OutputFrame> ReadLogsAsync(
        string container,
        ContainerLogQuery query,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        var call = new EngineCallDescription("read the logs of container", container);
        await state.Gate.EnterAsync(call, ct);
        Task ended;
        List<(EngineTimestamp At, string Text)> lines;
        lock (state.Lock)
        {
            var found = state.GetContainer(call, container);
            ended = found.IsRunning ? found.Ended : Task.CompletedTask;
            lines =
            [
                .. found
                    .Log.Where(l => query.Since is not { } since || l.At.UnixNanos >= since.UnixNanos)
                    .Where(l => query.Until is not { } until || l.At.UnixNanos <= until.UnixNanos)
                    .TakeLast(query.Tail ?? int.MaxValue),
            ];
        }

        foreach (var (at, text) in query.StandardOutput ? lines : [])
        {
            var stamp = query.Timestamps ? $"{at.ToMoment():yyyy-MM-ddTHH:mm:ss.fffffff}00Z " : "";
            yield return new OutputFrame(OutputStreamType.StandardOutput, Encoding.UTF8.GetBytes(stamp + text));
        }

        // Simulated processes write only when they start.
        if (query.Follow)
            await state.Gate.DuringAsync(call, ended.WaitAsync, ct);
    }

    private static bool Matches(EngineCallDescription call, EngineObjectFilter filter, SimulatedContainer container) =>
        filter.Terms.All(term =>
            term.Key switch
            {
                "label" => term.Value.TrueForAll(label => SimulatedEngineState.HasLabel(container.Body.Labels, label)),
                "name" => term.Value.Exists(n => container.Name.Contains(n.TrimStart('/'), StringComparison.Ordinal)),
                "id" => term.Value.Exists(i => container.Id.StartsWith(i, StringComparison.Ordinal)),
                "volume" => container.Volumes.Exists(v => term.Value.Contains(v.Name)),
                "status" => term.Value.Contains(container.Status),
                _ => throw SimulatedErrorFactory.BadRequest(call, $"Invalid filter '{term.Key}'"),
            }
        );
}
