using System.Text.Json.Nodes;
using Gantry.Model.Ids;
using Gantry.Model.Ingress;
using Gantry.Model.Networks;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Model.Volumes;
using Gantry.Wire;

namespace Gantry.UnitTests.WorkerLink;

/// <summary>One fully populated message of each kind, with the additions that a future version might send.</summary>
internal static class WireSamples
{
    private static readonly DateTimeOffset Time = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    public static IEnumerable<(string Name, object Message, Action<JsonObject> Future)> All()
    {
        var ids = IdGenerator.CreateSeeded(11);
        var (node, task, service) = (ids.CreateNodeId(), ids.CreateTaskId(), ids.CreateServiceId());
        var properties = new ReportedNodeProperties("linux", "amd64", "20.10.24", "1.41", 4, 8L << 30, 100L << 30)
        {
            EngineLabels = new Dictionary<string, string> { ["disk"] = "ssd" },
            Kernel = "6.1.0-18-amd64",
            Addresses = ["192.0.2.1"],
            GenericResources = GenericResourceDictionary.Create([("SSD", 2)]),
            Gpus = 1,
        };

        yield return ("Heartbeat", new Heartbeat(3, 17), Nothing);
        yield return ("HeartbeatResponse", new HeartbeatResponse("aa,bb", "it was removed", IsRefused: true), Nothing);
        yield return ("ImageOfferResponse", new ImageOfferResponse(IsKnown: true), Nothing);
        yield return ("ImageLayout", new ImageLayout([new OfferedLayer("sha256:bb", "tar", 7)]), Nothing);
        yield return (
            "LayerRequest",
            new LayerRequest("sha256:bb")
            {
                IsDelta = true,
                HasHashes = true,
                RemainingBytes = 7,
            },
            Nothing
        );
        yield return (
            "ImageOffer",
            new ImageOffer("sha256:aa", 50 << 20, ["sha256:bb"]) { From = node, Problem = "it has none" },
            Nothing
        );
        yield return (
            "ImageTransferResult",
            new ImageTransferResult("sha256:aa", "the disk is full") { Node = "n1" },
            Nothing
        );
        yield return (
            "FileComparison",
            new FileComparison(["a"], ["a"], [new("db", MergeConflictKind.HasJournal)]),
            Nothing
        );
        yield return ("TunnelStatus", new TunnelStatus("it is busy", IsFolder: true), Nothing);
        yield return ("VolumeCopyPass", new VolumeCopyPass(IsFinal: true), Nothing);
        yield return ("VolumeOperationResult", new VolumeOperationResult("the disk is full") { Node = "n1" }, Nothing);
        yield return (
            "ImageTransferRequest",
            new ImageTransferRequest("shop/web:1") { IsOnlyIfLocal = true, Failed = [node] },
            Nothing
        );
        yield return (
            "JoinResponse",
            new JoinResponse(node, "n1", "c1", "PEM", "PEM PEM", ["https://192.0.2.1:4000"]) { IssuedAt = Time },
            Nothing
        );
        yield return (
            "JoinRequest",
            new JoinRequest(ids.CreateJoinTokenId(), "secret", NodeRole.Worker, "PEM", "n1", "192.0.2.1"),
            m => m["role"] = "witness"
        );
        yield return (
            "WorkerHelloResponse",
            new WorkerHelloResponse(1, "c1", "n1", 3)
            {
                HeartbeatEvery = TimeSpan.FromSeconds(1),
                Managers = ["https://192.0.2.1:4000"],
                Authorities = "PEM",
            },
            Nothing
        );
        yield return ("NodeReport", Report(node, task, properties), m => m["facts"]!["mood"] = "good");
        yield return ("CertificateRenewalRequest", new CertificateRenewalRequest("PEM"), Nothing);
        yield return ("NodeUpgradeResult", new NodeUpgradeResult("the disk is full"), Nothing);
        yield return (
            "NodeCommand",
            new NodeCommand.ReadLogs(task, new TaskLogOptions(Follow: true, Time, Time, Tail: 10)),
            Nothing
        );
        yield return ("NodeCommandResponse.Result", NodeCommandResponse.FromResult("sha256:aa"), Nothing);
        yield return (
            "NodeCommandResponse.Problem",
            new NodeCommandResponse
            {
                Problem = "it is busy",
                IsTransient = true,
                IsRefused = true,
            },
            Nothing
        );
        yield return ("InitializedSwarm", new InitializedSwarm("m1", new() { JoinToken = "token" }), Nothing);
        yield return ("SecretValue", new SecretValue([1, 2]), Nothing);
        yield return (
            "StandbyDamage",
            new StandbyDamage(
                Time,
                [
                    [new("base/1", 131072)],
                ]
            ),
            Nothing
        );
        yield return ("TaskStatusReport", Status(node, task, ids.CreateTaskId()), AddStates);
        yield return (
            "WorkerHello",
            new WorkerHello(node, "n1", "192.0.2.1", 3, 3, properties) { ForeignRanges = ["172.17.0.0/16"] },
            Nothing
        );
        yield return (
            "ManagerToWorkerMessage.Assignments",
            new ManagerToWorkerMessage(CreateAssignments(task, ids.CreateTaskId(), service)),
            AddWishes
        );
        yield return ("ManagerToWorkerMessage.Stream", new ManagerToWorkerMessage(StreamId: "1"), Nothing);
    }

    private static void Nothing(JsonObject message)
    {
        // One member that no version knows is added to every message.
    }

    private static void AddStates(JsonObject status)
    {
        status["tasks"]![0]!["observed"]!["health"] = "dreaming";
        status["tasks"]![1]!["observed"]!["state"] = "hibernating";
    }

    private static void AddWishes(JsonObject message)
    {
        var assignments = message["assignments"]!;
        assignments["mood"] = "good";
        assignments["tasks"]![0]!["container"]!["mood"] = "good";
        assignments["tasks"]![1]!["desired"] = "hibernated";
        assignments["tasks"]![1]!["container"]!["pullPolicy"] = "sometimes";
    }

    private static NodeReport Report(NodeId node, TaskId task, ReportedNodeProperties properties) =>
        new(
            node,
            properties,
            new NodeResourceUsage(0.25, 2L << 30)
            {
                DiskUsedBytes = 10L << 30,
                LoadOneMinute = 0.5,
                Io = new IoRates(1, 2, 3, 4),
            },
            "it does not answer"
        )
        {
            Tasks = [new TaskCgroupUsage(task, 0.125, 5 << 20) { Io = new IoRates(5, 6, 7, 8) }],
            ForeignRanges = ["172.17.0.0/16"],
            RefusedRanges = [new SubnetConflict("shop_default", "10.128.0.0/25")],
            ForeignVolumes = ["old"],
            MadeNetworks = [new NetworkSpec("shop_default")],
            MadeVolumes = [new VolumeSpec("shop_data")],
            HeldPorts = [new ConflictingPort("shop", "web", 80, "tcp", "process nginx (pid 812) on 0.0.0.0:80")],
        };

    private static TaskStatusReport Status(NodeId node, TaskId first, TaskId second) =>
        new(
            node,
            3,
            [
                new ReportedTaskStatus(
                    first,
                    new ObservedTaskStatus(TaskState.Running, Time, "Running.")
                    {
                        ContainerId = "c0ffee",
                        StartedAt = Time,
                        Addresses = [new TaskAddress("shop_default", "10.128.0.2")],
                        Health = TaskHealth.Healthy,
                        ImageIdentity = "busybox@sha256:aa",
                        EngineWarnings = ["Weight discarded."],
                    }
                ),
                new ReportedTaskStatus(
                    second,
                    new ObservedTaskStatus(TaskState.Failed, Time, "Exited with code 137.")
                    {
                        FinishedAt = Time,
                        PullingSince = Time,
                        ExitCode = 137,
                        OomKilled = true,
                        HealthOutput = "refused",
                        IsContainerGone = true,
                    }
                ),
            ]
        )
        {
            RemovedVolumes = ["shop_old"],
        };

    private static Assignments CreateAssignments(TaskId first, TaskId second, ServiceId service)
    {
        var container = new ContainerSpec("busybox:1.36")
        {
            Command = ["sleep", "60"],
            Environment = new Dictionary<string, string> { ["A"] = "b" },
            Mounts = [new Mount(MountType.Volume, "shop_data", "/data")],
            Networks = [new NetworkAttachment("shop_default", ["www"])],
            HealthCheck = new HealthCheck(["CMD", "true"], Interval: TimeSpan.FromSeconds(5)),
            StopGracePeriod = TimeSpan.FromSeconds(3),
            Limits = new ComputeResources(MemoryBytes: 64 << 20),
            PullPolicy = PullPolicy.Always,
        };
        return new Assignments(
            3,
            17,
            IsFull: true,
            [
                new AssignedTask(
                    first,
                    "shop",
                    "web",
                    service,
                    1,
                    2,
                    "hash",
                    "busybox@sha256:aa",
                    container,
                    DesiredTaskState.Running,
                    TaskState.Assigned
                )
                {
                    StopAfter = TimeSpan.FromMinutes(1),
                },
                new AssignedTask(
                    second,
                    "shop",
                    "web",
                    service,
                    2,
                    2,
                    "hash",
                    "busybox@sha256:aa",
                    container,
                    DesiredTaskState.Shutdown,
                    TaskState.Running
                ),
            ],
            [TaskId.Parse("aaaaaaaaaaaaaaaa")]
        )
        {
            Networks =
            [
                new AssignedNetwork(
                    new NetworkSpec("shop_default"),
                    "shop",
                    "10.128.0.0/25",
                    [new ServiceNetworkEndpoints("shop", "web", ["www"], [new ReplicaAddress("1", "10.128.0.2")])]
                )
                {
                    Gateway = "10.128.0.1",
                    GoneServices = ["shop_old"],
                    Problem = "the range before was refused",
                },
            ],
            Routes =
            [
                new AssignedPortRoute(
                    "shop",
                    "web",
                    8080,
                    "tcp",
                    "127.0.0.1",
                    [new PortRouteBackend("10.128.0.2", 80)]
                ),
            ],
            Volumes = [new VolumeSpec("shop_data")],
            VolumesToRemove = ["shop_old"],
            ImagesToKeep = ["busybox:1.36"],
            Ingress = CreateIngressConfig(),
        };
    }

    private static IngressConfig CreateIngressConfig() =>
        new([
            new IngressBackendService(
                "shop",
                "web",
                [new IngressRoute(80) { Hosts = ["shop.test"], Paths = ["/api"] }],
                ["10.128.0.2"]
            ),
        ]);
}
