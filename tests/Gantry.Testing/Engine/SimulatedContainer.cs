using System.Globalization;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Testing.Engine;

/// <summary>
/// A simulated container and its planned behaviour. Every member must be called under the state's lock.
/// </summary>
internal sealed class SimulatedContainer(
    SimulatedEngineState state,
    string id,
    int number,
    string name,
    CreateContainerRequest body,
    SimulatedImage image,
    string imageId
)
{
    private const int Killed = 137;

    private readonly DateTimeOffset _created = state.Time.GetUtcNow();
    private readonly List<(DateTimeOffset Due, Action Do)> _plan = [];
    private TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ITimer? _timer;
    private DateTimeOffset _startedAt;
    private DateTimeOffset _finishedAt;
    private string? _health;
    private string? _healthBeforePause;
    private int _failingStreak;

    public string Id => id;

    public string Name => name;

    public CreateContainerRequest Body => body;

    public SimulatedImage Image => image;

    public string ImageId => imageId;

    /// <summary>That of the create request, with later updates.</summary>
    public HostConfig HostConfig { get; set; } = body.HostConfig ?? new HostConfig();

    /// <summary><c>created</c>, <c>running</c> or <c>exited</c>.</summary>
    public string Status { get; private set; } = "created";

    public bool IsRunning => Status == "running";

    /// <summary>Affects only the reported state. Planned steps still run.</summary>
    public bool IsPaused { get; private set; }

    public int ExitCode { get; private set; }

    public string Error { get; private set; } = "";

    public bool OomKilled { get; private set; }

    /// <summary>Completes when the current process has ended.</summary>
    public Task Ended => _ended.Task;

    /// <summary>By network name; the address is empty while the container is not running.</summary>
    public SortedDictionary<string, EndpointSettings> Endpoints { get; } = new(StringComparer.Ordinal);

    public List<(string Name, string Path, bool IsAnonymous)> Volumes { get; } = [];

    public List<(EngineTimestamp At, string Text)> Log { get; } = [];

    private bool HasHealthcheck =>
        body.Healthcheck?.Test is { Count: > 0 } test ? test[0] != "NONE" : image.HasHealthcheck;

    public void Start()
    {
        Status = "running";
        (ExitCode, Error, OomKilled) = (0, "", false);
        _startedAt = state.Time.GetUtcNow();
        _finishedAt = default;
        _ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        foreach (var line in image.Output)
            Log.Add((EngineTimestamp.From(_startedAt), line + "\n"));
        Publish("start");
        state.OnStartOrEnd?.Invoke(GetDetails());
        PlanHealth();
        if (image.RunsFor is { } span)
            Plan(_startedAt + span, () => End(image.ExitCode, image.RunsOutOfMemory));
        Rearm();
    }

    /// <summary>Records a failed start. The container's state does not change.</summary>
    public void Fail(string reason)
    {
        Error = reason;
        ExitCode = 128;
    }

    public void Signal(string signal)
    {
        Publish("kill", ("signal", signal));
        if (signal is "SIGKILL" or "KILL" or "9")
            End(Killed, isOutOfMemory: false);
        else if (signal is "SIGTERM" or "TERM" or "15" || signal == body.StopSignal)
            StopAfter(image.StopsAfter);
    }

    public void Stop(TimeSpan grace)
    {
        Publish("kill", ("signal", body.StopSignal ?? "15"));
        if (image.StopsAfter < grace)
            StopAfter(image.StopsAfter);
        else
            Plan(state.Time.GetUtcNow() + grace, () => Signal("9"));
        Rearm();
    }

    public void Pause()
    {
        IsPaused = true;

        // As on exit, the engine marks the container unhealthy without a failed check. That lasts until the next check
        // passes.
        if (_health is not null)
            (_healthBeforePause, _health) = (_health, "unhealthy");
    }

    public void Unpause()
    {
        IsPaused = false;

        // The check of a simulated image has neither a command nor an interval, so its next result is there at once.
        if (_health == "unhealthy" && body.Healthcheck?.Test is not { Count: > 0 })
            _health = _healthBeforePause;
    }

    public void End(int exitCode, bool isOutOfMemory)
    {
        if (!IsRunning)
            return;

        Status = "exited";
        IsPaused = false;
        (ExitCode, OomKilled) = (exitCode, isOutOfMemory);
        _finishedAt = state.Time.GetUtcNow();
        // The engine marks an exited container unhealthy, although no check has failed.
        if (_health is not null)
            _health = "unhealthy";
        _plan.Clear();
        _timer?.Dispose();
        _timer = null;
        foreach (var (network, endpoint) in Endpoints.ToList())
        {
            if (endpoint.IpAddress is { Length: > 0 } address)
                state.GetNetwork(network)?.Return(address);
            Endpoints[network] = endpoint with { IpAddress = "" };
        }

        if (isOutOfMemory)
            Publish("oom");
        Publish("die", ("exitCode", exitCode.ToString(CultureInfo.InvariantCulture)));
        state.OnStartOrEnd?.Invoke(GetDetails());
        _ended.TrySetResult();
    }

    public void Publish(string action, params ReadOnlySpan<(string Key, string Value)> more)
    {
        var attributes = new Dictionary<string, string>(body.Labels ?? new Dictionary<string, string>())
        {
            ["name"] = name,
            ["image"] = body.Image ?? "",
        };
        foreach (var (key, value) in more)
            attributes[key] = value;
        state.Events.Publish("container", action, id, attributes);
    }

    public ContainerDetails GetDetails() =>
        new()
        {
            Id = id,
            Name = "/" + name,
            Created = _created,
            Image = imageId,
            State = new ContainerState
            {
                Status = IsPaused ? "paused" : Status,
                Running = IsRunning,
                Paused = IsPaused,
                OomKilled = OomKilled,
                Pid = IsRunning ? 1000 + number : 0,
                ExitCode = ExitCode,
                Error = Error,
                StartedAt = _startedAt,
                FinishedAt = _finishedAt,
                Health = HasHealthcheck
                    ? new ContainerHealth { Status = _health ?? "starting", FailingStreak = _failingStreak }
                    : null,
            },
            Config = image.ExposedPorts is []
                ? body
                : body with
                {
                    ExposedPorts = image
                        .ExposedPorts.Select(port => $"{port}/tcp")
                        .Union(body.ExposedPorts?.Keys ?? [])
                        .ToDictionary(port => port, _ => new EmptyObject()),
                },
            HostConfig = HostConfig,
            NetworkSettings = GetAddresses(),
            Mounts = [.. ListVolumeMounts()],
        };

    public ContainerSummary GetSummary() =>
        new()
        {
            Id = id,
            Names = ["/" + name],
            Image = body.Image,
            ImageId = imageId,
            Created = _created.ToUnixTimeSeconds(),
            State = IsPaused ? "paused" : Status,
            Status = Status switch
            {
                "created" => "Created",
                "running" => _health is null ? "Up" : $"Up ({_health})",
                _ => $"Exited ({ExitCode})",
            },
            Labels = body.Labels,
            Mounts = [.. ListVolumeMounts(), .. ListBindMounts()],
            NetworkSettings = GetAddresses(),
        };

    private IEnumerable<(string Source, string Target, bool IsReadOnly)> ListRequestedMounts() =>
        (HostConfig.Binds ?? [])
            .Select(bind => bind.Split(':'))
            .Select(parts => (Source: parts[0], Target: parts[1], IsReadOnly: parts[^1].Split(',').Contains("ro")))
            .Concat(
                (HostConfig.Mounts ?? []).Select(mount =>
                    (Source: mount.Source ?? "", mount.Target, IsReadOnly: mount.ReadOnly is true)
                )
            );

    private IEnumerable<MountPoint> ListVolumeMounts() =>
        Volumes.Select(volume => new MountPoint
        {
            Type = "volume",
            Name = volume.Name,
            Destination = volume.Path,
            Writable = !ListRequestedMounts().Any(mount => mount.Target == volume.Path && mount.IsReadOnly),
        });

    private IEnumerable<MountPoint> ListBindMounts() =>
        ListRequestedMounts()
            .Where(mount => mount.Source.StartsWith('/'))
            .Select(mount => new MountPoint
            {
                Type = "bind",
                Source = mount.Source,
                Destination = mount.Target,
                Writable = !mount.IsReadOnly,
            });

    private NetworkSettings GetAddresses() =>
        new()
        {
            Networks = Endpoints.ToDictionary(),
            Ports = IsRunning ? SimulatedHostResourceAllocator.PublishPorts(body) : null,
        };

    private void PlanHealth()
    {
        (_health, _failingStreak) = (HasHealthcheck ? "starting" : null, 0);
        if (!HasHealthcheck)
            return;
        var interval = body.Healthcheck?.Interval is > 0 and var nanos
            ? TimeSpan.FromTicks(nanos / 100)
            : TimeSpan.FromSeconds(30);
        if (image.HealthyAfter is not null || image.UnhealthyAfter is null)
            Plan(_startedAt + (image.HealthyAfter ?? interval), () => Become("healthy"));
        if (image.UnhealthyAfter is { } span)
            Plan(_startedAt + span, () => Become("unhealthy"));
    }

    public void Become(string health)
    {
        _health = health;
        _failingStreak =
            health == "unhealthy"
                ? body.Healthcheck?.Retries is > 0 and var retries
                    ? retries
                    : 3
                : 0;
        Publish("health_status: " + health);
    }

    private void StopAfter(TimeSpan span)
    {
        if (span == TimeSpan.Zero)
            End(image.StopExitCode, isOutOfMemory: false);
        else
            Plan(state.Time.GetUtcNow() + span, () => End(image.StopExitCode, isOutOfMemory: false));
        Rearm();
    }

    private void Plan(DateTimeOffset due, Action step) => _plan.Add((due, step));

    // One timer per container, only for its next step: thousands of containers that just run need no timers at all.
    private void Rearm()
    {
        if (_plan.Count == 0)
            return;
        var wait = _plan.Min(p => p.Due) - state.Time.GetUtcNow();
        _timer ??= state.Time.CreateTimer(_ => Step(), state: null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _timer.Change(wait > TimeSpan.Zero ? wait : TimeSpan.Zero, Timeout.InfiniteTimeSpan);
    }

    private void Step()
    {
        lock (state.Lock)
        {
            var now = state.Time.GetUtcNow();
            foreach (var step in _plan.Where(p => p.Due <= now).OrderBy(p => p.Due).ToList())
            {
                // An earlier step may have ended the container and cleared the rest of the plan.
                if (_plan.Remove(step))
                    step.Do();
            }

            Rearm();
        }
    }
}
