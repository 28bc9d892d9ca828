using Gantry.SimulatedTests.Simulation;
using Gantry.Testing.Engine;
using Microsoft.Extensions.Logging;

namespace Gantry.SimulatedTests.Faults;

/// <summary>The stacks of a simulation. It acts as their programs, and checks what must hold whenever a container starts or ends.</summary>
internal sealed class Workload
{
    public const int Members = 3;

    /// <summary>The index of the last of <see cref="Stacks"/>. Only runs that choose it or have outages deploy it.</summary>
    public const int HostFolderStack = 4;

    /// <summary>Gantry may need this long to learn of a fault, and for a stop that it had decided before.</summary>
    private static readonly TimeSpan DetectionTime = TimeSpan.FromSeconds(25);

    private readonly TestCluster _cluster;
    private readonly Lock _lock = new();
    private readonly Dictionary<string, (TestContainer Container, DateTimeOffset StartedAt)> _running = [];
    private readonly Dictionary<string, string> _written = [];

    /// <summary>Everything that was written to <c>db_data</c>, in order.</summary>
    private readonly List<(DateTimeOffset At, string Rows)> _ledger = [];

    /// <summary>The node on which <c>files_app</c> has first written to its host folder.</summary>
    private TestNode? _folderHome;

    /// <param name="protectsData">Whether <c>db_app</c> has backups and a standby copy.</param>
    public Workload(TestCluster cluster, bool protectsData)
    {
        (_cluster, ProtectsData) = (cluster, protectsData);
        cluster.AddImage("app", variables => new SimulatedImage
        {
            StopsAfter = TimeSpan.FromSeconds(1),
            HealthyAfter = StartTime,
            RunsFor = variables["V"] == "broken" ? TimeSpan.FromSeconds(1) : null,
            ExitCode = 1,
        });
        cluster.AddImage("migration", _ => new SimulatedImage { RunsFor = TimeSpan.FromSeconds(25) });
        cluster.AddImage("report", _ => new SimulatedImage { RunsFor = TimeSpan.FromSeconds(2) });
        cluster.StartedOrEnded += Record;
    }

    /// <summary>Each has a service <c>app</c>.</summary>
    public static IReadOnlyList<string> Stacks { get; } = ["web", "db", "quorum", "migrated", "files"];

    /// <summary>When a fault last began or ended.</summary>
    public DateTimeOffset DisturbedAt { get; set; }

    /// <summary>The first rule that was broken, as <c>PROPERTY: details</c>; null if none was.</summary>
    public string? Violation { get; private set; }

    public bool ProtectsData { get; }

    /// <summary>Set by a failover: the next start of <c>db_app</c> may lack the writes after this time.</summary>
    public DateTimeOffset? MayLoseAfter { get; set; }

    private static TimeSpan StartTime => TimeSpan.FromSeconds(3);

    public static bool IsWorkingService(TestContainer container) =>
        container.IsHealthy && container.Service.EndsWith("_app", StringComparison.Ordinal);

    public static bool IsStateless(TestContainer container) => container.Service is "web_app" or "migrated_app";

    public string Compose(string stack, string version) =>
        $"services:\n  app:\n    image: app\n    pull_policy: always\n    environment: [V={version}]\n    "
        + stack switch
        {
            "web" =>
                "ports: ['8080:80']\n    deploy: {replicas: 3}\n  cron: {image: report, x-gantry: {cron: {schedule: '* * * * *'}}}",
            "db" when ProtectsData =>
                "restart: on-failure\n    x-gantry: {standby: {interval: 20s}, backup: {schedule: 'off', pause: true, keep: 2}}\n    volumes: ['data:/d']\nvolumes: {data: {}}",
            "db" => "restart: on-failure\n    volumes: ['data:/d']\nvolumes: {data: {}}",
            "files" => "volumes: ['/srv/uploads:/d']",
            "quorum" =>
                "deploy: {replicas: 3}\n    volumes: ['data:/d']\nvolumes: {data: {name: 'quorum_{{.Task.Slot}}'}}",
            _ =>
                $"restart: on-failure\n    depends_on: {{job: {{condition: service_completed_successfully}}}}\n  job: {{image: migration, environment: [V={version}]}}",
        };

    /// <summary>Whether it is a working service without a standby copy, on a node that can save and start it.</summary>
    public bool MayBootAlone(TestContainer container) =>
        IsWorkingService(container) && !container.Node.IsDiskFull && !(ProtectsData && container.Service == "db_app");

    public void Check(bool holds, string violation)
    {
        if (!holds && Violation is null)
            _cluster.Log("test", LogLevel.Warning, Violation = violation, null);
    }

    /// <summary>Lets the database write, so that its copies fall behind.</summary>
    public void WriteRows()
    {
        lock (_lock)
        {
            foreach (var (container, _) in _running.Values.Where(running => running.Container.Service == "db_app"))
                Write(container, "db_data");
        }
    }

    /// <summary>Whether these rows are the last ones that the database wrote before this time, or later ones.</summary>
    public bool HasWritesUntil(string rows, DateTimeOffset time) =>
        _ledger.FindIndex(entry => entry.Rows == rows) >= _ledger.FindLastIndex(entry => entry.At < time);

    // Called by the engines, each under its own lock, so it must not ask them anything.
    private void Record(TestContainer container)
    {
        lock (_lock)
        {
            var now = _cluster.Time.Clock.GetUtcNow();
            var wasReady = _running.Remove(container.Id, out var own) && now - own.StartedAt >= StartTime;
            var peers = _running.Values.Where(other => other.Container.Service == container.Service).ToList();
            if (container.IsRunning)
                _running[container.Id] = (container, now);
            if (container.Details.Mounts is [{ Name: { } volume }])
            {
                Check(
                    peers.TrueForAll(peer => peer.Container.Slot != container.Slot),
                    $"Data: {container} is a second writer of {volume}"
                );
                Write(container, volume);
            }

            CheckHostFolder(container);
            Check(
                container.Service != "migrated_job" || peers.Count == 0,
                $"Budget: {container} overlaps another migration"
            );
            if (container.Service == "quorum_app" && wasReady && now - DisturbedAt > DetectionTime)
                Check(
                    peers.Count(peer => now - peer.StartedAt >= StartTime) == Members - 1,
                    $"Budget: {container} was stopped while another member was down"
                );
        }
    }

    // No step releases the folder.
    private void CheckHostFolder(TestContainer container) =>
        Check(
            container.Service != "files_app" || container.Node == (_folderHome ??= container.Node),
            $"Data: {container} has left its host folder on {_folderHome}"
        );

    private void Write(TestContainer container, string volume)
    {
        var path = container.GetPath("rows");
        var rows = File.Exists(path) ? File.ReadAllText(path) : null;
        var isFailover =
            volume == "db_data" && rows is not null && MayLoseAfter is { } time && HasWritesUntil(rows, time);
        Check(
            rows == _written.GetValueOrDefault(volume) || isFailover,
            $"Data: {container} has an empty or older copy of {volume}"
        );
        File.WriteAllText(path, _written[volume] = $"{container.Id} {container.IsRunning} {_ledger.Count}");
        if (volume != "db_data")
            return;
        _ledger.Add((_cluster.Time.Clock.GetUtcNow(), _written[volume]));
        MayLoseAfter = null;
    }
}
