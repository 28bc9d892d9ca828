using Gantry.Model.Networks;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Docker.Mapping;

/// <summary>The last known state of a task's container on the engine.</summary>
internal sealed record ObservedTaskContainer(string Id, ContainerPhase Phase)
{
    private const int HealthOutputLimit = 4096;
    private const int MaxExposedPorts = 8;

    /// <summary>Whether the container's processes are frozen. It does not respond until it is resumed.</summary>
    public bool IsPaused { get; init; }

    public int ExitCode { get; init; }

    public bool OomKilled { get; init; }

    /// <inheritdoc cref="ObservedTaskStatus.IsInterrupted"/>
    public bool IsInterrupted { get; init; }

    /// <inheritdoc cref="ObservedTaskStatus.EndedWithEngine"/>
    public bool EndedWithEngine { get; init; }

    /// <summary>Why the container's start failed; null if it did not fail.</summary>
    public string? Error { get; init; }

    /// <summary>The host's PID of the container's first process; 0 while it is not running.</summary>
    public int Pid { get; init; }

    public DateTimeOffset? StartedAt { get; init; }

    public DateTimeOffset? FinishedAt { get; init; }

    public TaskHealth Health { get; init; }

    public string? HealthOutput { get; init; }

    /// <inheritdoc cref="HealthCheckProbeMapper.ToProbe"/>
    public HealthProbe? HealthCheck { get; init; }

    public IReadOnlyList<TaskAddress> Addresses { get; init; } = [];

    /// <summary>
    /// Whether the container shares the network of the machine or of another container, whose traffic is not its own.
    /// </summary>
    public bool SharesNetwork { get; init; }

    /// <summary>Whether the container was created with a limit of open files. Otherwise it inherits one at each start.</summary>
    public bool HasOpenFileLimit { get; init; }

    /// <summary>The first few TCP ports that its image or its service exposes, in ascending order.</summary>
    public IReadOnlyList<int> ExposedPorts { get; init; } = [];

    public static ObservedTaskContainer From(ContainerDetails details)
    {
        var state = details.State;
        var lastFailure = state.Health?.Log.LastOrDefault(check => check.ExitCode != 0)?.Output;
        return new ObservedTaskContainer(details.Id, ToPhase(state))
        {
            IsPaused = state.Paused,
            ExitCode = state.ExitCode,
            OomKilled = state.OomKilled,
            Error = string.IsNullOrEmpty(state.Error) ? null : state.Error,
            Pid = state.Pid,
            StartedAt = ToOptionalTime(state.StartedAt),
            FinishedAt = ToOptionalTime(state.FinishedAt),
            Health = ToHealth(
                state.Health,
                details.Config.Healthcheck?.Retries is > 0 and var retries
                    ? retries
                    : HealthCheckProbeMapper.DefaultRetries
            ),
            HealthCheck = HealthCheckProbeMapper.ToProbe(details.Config),
            HealthOutput = lastFailure is { Length: > HealthOutputLimit }
                ? lastFailure[..HealthOutputLimit]
                : lastFailure,
            Addresses =
            [
                .. from network in details.NetworkSettings.Networks.OrderBy(n => n.Key, StringComparer.Ordinal)
                where !string.IsNullOrEmpty(network.Value.IpAddress)
                from address in (string?[])[network.Value.IpAddress, network.Value.Ipv6Address]
                where !string.IsNullOrEmpty(address)
                orderby NetworkSubnetCalculator.IsIpv6(address)
                select new TaskAddress(network.Key, address),
            ],
            ExposedPorts = ListTcpPorts(details.Config.ExposedPorts?.Keys ?? []),
            SharesNetwork =
                details.HostConfig.NetworkMode is { } mode
                && (mode == "host" || mode.StartsWith("container:", StringComparison.Ordinal)),
            HasOpenFileLimit =
                details.HostConfig.Ulimits?.Any(limit => limit.Name == EngineHostSettings.OpenFiles) == true,
        };
    }

    /// <returns>
    /// The task with the state of its container, except its health, which may come from our own probes.
    /// </returns>
    public ObservedTaskStatus Describe(ObservedTaskStatus task) =>
        task with
        {
            ContainerId = Id,
            StartedAt = StartedAt,
            FinishedAt = Phase == ContainerPhase.Exited ? FinishedAt : null,
            ExitCode = Phase == ContainerPhase.Exited ? ExitCode : null,
            OomKilled = OomKilled,
            IsInterrupted = IsInterrupted,
            EndedWithEngine = EndedWithEngine,
            IsPaused = IsPaused,
            Addresses = Addresses,
        };

    public static ContainerPhase ToPhase(string status) =>
        status switch
        {
            "created" => ContainerPhase.Created,
            "running" or "paused" or "restarting" => ContainerPhase.Running,
            _ => ContainerPhase.Exited,
        };

    private static List<int> ListTcpPorts(IEnumerable<string> exposed) =>
        [
            .. exposed
                .Select(ContainerPort.ParseExposed)
                .OfType<ContainerPort>()
                .Where(port => port.Protocol.Equals("tcp", StringComparison.OrdinalIgnoreCase))
                .Select(port => port.Port)
                .Distinct()
                .Order()
                .Take(MaxExposedPorts),
        ];

    private static ContainerPhase ToPhase(ContainerState state) =>
        state.Running ? ContainerPhase.Running : ToPhase(state.Status);

    // The engine also reports "unhealthy" when checks end because the container was paused or is stopping (moby#36233).
    // Treat a container as unhealthy only if its failing streak has reached the retry limit.
    private static TaskHealth ToHealth(ContainerHealth? health, int retries) =>
        health?.Status switch
        {
            "starting" => TaskHealth.Starting,
            "healthy" => TaskHealth.Healthy,
            "unhealthy" => health.FailingStreak >= retries ? TaskHealth.Unhealthy : TaskHealth.Starting,
            _ => TaskHealth.None,
        };

    // The engine writes the year 1 for "never".
    private static DateTimeOffset? ToOptionalTime(DateTimeOffset timestamp) => timestamp.Year == 1 ? null : timestamp;
}
