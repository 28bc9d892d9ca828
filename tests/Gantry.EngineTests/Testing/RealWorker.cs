using System.Security.Cryptography;
using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Testing.Docker;
using Gantry.Testing.Engine;
using Gantry.Testing.Machine;
using Gantry.Wire;
using Gantry.Worker.Concurrency;
using Gantry.Worker.ContainerLogs;
using Gantry.Worker.Dns;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Networking;
using Gantry.Worker.Probes;
using Gantry.Worker.ProjectFiles;
using Gantry.Worker.StateFiles;
using Gantry.Worker.Tasks;
using Gantry.Worker.Volumes;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.EngineTests.Testing;

/// <summary>
/// A worker's tasks on the real engine, under a cluster id of their own. Disposing it removes them all.
/// </summary>
internal sealed class RealWorker : IAsyncDisposable
{
    private readonly IEngine _engine;
    private readonly string _cluster = "gt" + RandomNumberGenerator.GetHexString(14, lowercase: true);
    private readonly IdGenerator _ids = IdGenerator.CreateSecure();

    public RealWorker(
        IEngine engine,
        Func<string, string?, CancellationToken, Task<EngineRegistryAuth?>>? loginFor = null
    )
    {
        _engine = engine;
        Pulled = new PulledImages([], _ => { });
        var images = new NodeImagePuller(
            engine,
            loginFor ?? ((_, _, _) => Task.FromResult<EngineRegistryAuth?>(null)),
            new ImageTransferClient(
                engine,
                new NodeImageCatalog(engine, Pulled, TimeProvider.System),
                NoImageSource.OpenAsync,
                Path.GetTempPath(),
                TimeProvider.System
            ),
            Pulled,
            TimeProvider.System,
            NullLogger<NodeImagePuller>.Instance
        );
        var keptLogs = new KeptLogStore(
            "/none",
            LogRetention.Default with
            {
                MaxAge = TimeSpan.Zero,
            },
            TimeProvider.System,
            NullLogger.Instance
        );
        var logSaver = new ContainerLogSaver(
            engine,
            keptLogs,
            TimeProvider.System,
            NullLogger<ContainerLogSaver>.Instance
        );
        var volumes = new NodeVolumeProvisioner(engine, _cluster, logSaver);
        var network = new ScriptedHostNetwork();
        Node = new TaskRunnerContext(
            engine,
            _cluster,
            images,
            new NodeNetworkProvisioner(engine, _cluster, UsedSubnetDetector.GetInterfaceRanges, _ => { }),
            volumes,
            new ProbeRunner(engine, network, TimeProvider.System),
            new TaskStatusOutbox(),
            new ConcurrencyGate(4),
            new WorkerIdentity(_ids.CreateNodeId(), "here", "127.0.0.1")
        )
        {
            ProjectMounts = new ProjectMountProvisioner(
                engine,
                volumes,
                new ProjectTreeCache(
                    $"/run/gantry/trees/{_cluster}",
                    _ => Task.FromResult(Stream.Null),
                    TimeProvider.System
                ),
                TimeProvider.System
            ),
            Contact = new ManagerContactTracker(TimeProvider.System),
            SavedTasks = new SavedTaskStore($"/run/gantry/tasks/{_cluster}", TimeProvider.System, NullLogger.Instance),
            VolumeContents = new VolumeArchiver(
                engine,
                volumes,
                new ContainerPauser(
                    engine,
                    volumes,
                    $"/run/gantry/paused/{_cluster}",
                    (_, _) => null,
                    TimeProvider.System
                ),
                Path.GetTempPath(),
                TimeProvider.System
            ),
            Files = new TaskSecretFiles($"/run/gantry/files/{_cluster}", (_, _, _, _) =>
                Task.FromResult<SecretValue?>(null)
            ),
            HostNetwork = network,
            Processes = new ScriptedHostProcesses(),
            HostFolders = new HostFolderInspector("/", TimeProvider.System),
            LogSaver = logSaver,
            Published = new PublishedBackendAddresses(),
            StartingDnsClients = new StartingDnsClients(TimeProvider.System),
        };
        Tasks = new NodeTaskReconciler(Node, _ => { }, TimeProvider.System, NullLogger<NodeTaskReconciler>.Instance);
    }

    public PulledImages Pulled { get; }

    public TaskRunnerContext Node { get; }

    public NodeTaskReconciler Tasks { get; }

    public AssignedTask NewTask(ContainerSpec spec) =>
        new(
            _ids.CreateTaskId(),
            _cluster,
            "web",
            _ids.CreateServiceId(),
            Slot: 1,
            Revision: 1,
            "hash",
            spec.Image,
            spec,
            DesiredTaskState.Running,
            TaskState.Assigned
        );

    /// <summary>Returns when the task runs.</summary>
    public async Task<AssignedTask> RunAsync(string script, CancellationToken ct, bool tty = false)
    {
        var task = NewTask(Shell(script) with { Tty = tty });
        await RunAsync(task, ct);
        return task;
    }

    public async Task RunAsync(AssignedTask task, CancellationToken ct)
    {
        await Tasks.PostAsync(
            new NodeTaskReconcilerMessage.AssignmentsReceived(
                new Assignments(Term: 1, Version: 1, IsFull: true, [task], [])
            ),
            ct
        );
        await Tasks.StartAsync(ct);
        await Eventually.HoldsAsync(
            () => Task.FromResult(FindStatus(task) is { State: >= TaskState.Running }),
            $"the task runs; it says {FindStatus(task)}",
            ct
        );
    }

    public ObservedTaskStatus? FindStatus(AssignedTask task) =>
        Node.Outbox.TakePending().Reports.FirstOrDefault(r => r.Id == task.Id)?.Observed;

    // PID 1 has no default signal actions, so a shell ignores TERM and each stop would take its whole grace.
    public static ContainerSpec Shell(string script) =>
        new(LocalEngine.Busybox) { Command = ["sh", "-c", script], StopSignal = "SIGKILL" };

    public async ValueTask DisposeAsync()
    {
        await Tasks.StopAsync(CancellationToken.None);
        Tasks.Dispose();
        using var timeoutCts = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        foreach (
            var container in await _engine.Containers.ListAsync(
                EngineObjectFilter.FromLabel($"{GantryObjectLabels.Cluster}={_cluster}"),
                all: true,
                timeoutCts.Token
            )
        )
            await _engine.Containers.RemoveAsync(container.Id, force: true, volumes: true, timeoutCts.Token);
        await Node.Networks.RemoveUnusedAsync(new HashSet<string>(), timeoutCts.Token);
        Node.Networks.Dispose();
        Node.Probes.Dispose();
    }
}
