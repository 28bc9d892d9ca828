using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Sources;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Manager.Features.Delivery.Sources.Builds;

/// <summary>Describes the job that runs a build. Nothing of it comes from the repository. Pure.</summary>
internal static class BuilderSpec
{
    /// <summary>Is in memory, and has the build's secrets and registry logins.</summary>
    public const string SecretFolder = "/run/gantry";

    /// <summary>Is on the cache volume.</summary>
    public const string WorkFolder = "/var/lib/docker/gantry";

    private const long MinMemoryBytes = 256 << 20;
    private const long MaxProcesses = 4096;

    /// <summary>A sixteenth of the default. With the lowest weight, a fix could not be built while a service uses all cores.</summary>
    private const long CpuShares = 64;

    private const int FirstToBeKilled = 1000;

    /// <param name="usage">What the node uses now.</param>
    public static ServiceSpec Create(Snapshot state, string name, string stack, Node node, NodeResourceUsage usage)
    {
        var (settings, budget) = (state.Settings, GetBudget(state, stack));
        var memory = settings.BuildMemoryBytes > 0 ? settings.BuildMemoryBytes : ChooseMemory(node, usage);
        var container = new ContainerSpec(settings.BuilderImage ?? ClusterBuild.DefaultBuilderImage)
        {
            Entrypoint = BuilderScripts.GetCommand("start"),
            Command = [],
            User = "0",
            Environment = new Dictionary<string, string>
            {
                ["RESERVE_DIVISOR"] = $"{budget.Divisor}",
                ["MAX_RESERVE_BYTES"] = $"{budget.MaxReserveBytes}",
            },
            HealthCheck = new HealthCheck(["NONE"]),
            // With cgroup v2, runc reads the device filters of each step. Before Linux 6.9, that needs NET_ADMIN.
            CapAdd = ["SYS_ADMIN", "NET_ADMIN"],
            SecurityOpt = ["seccomp=unconfined", "apparmor=unconfined", "label=disable", "systempaths=unconfined"],
            Namespaces = new LinuxNamespaces { Network = "bridge", Cgroup = "private" },
            Limits = new ComputeResources(MemoryBytes: memory, Pids: MaxProcesses),
            Memory = new MemoryTuning { WithSwapBytes = memory, OomScoreAdj = FirstToBeKilled },
            Cpu = new CpuTuning { Shares = CpuShares },
            Mounts =
            [
                new Mount(MountType.Volume, ClusterBuild.GetCacheVolume(stack), "/var/lib/docker"),
                new Mount(MountType.Tmpfs, null, SecretFolder),
            ],
        };
        return new ServiceSpec(name, container, ServiceMode.ReplicatedJob)
        {
            Restart = new RestartPolicy(RestartCondition.None),
            Placement = Placement.Anywhere with { Constraints = [FormatConstraint(node)] },
        };
    }

    public static DiskBudget GetBudget(Snapshot state, string stack) =>
        state.IsPreview(stack) ? DiskBudget.Background : DiskBudget.Deploy;

    public static bool RunsOn(Service job, Node node) =>
        job.Spec.Placement.Constraints.Contains(FormatConstraint(node));

    private static string FormatConstraint(Node node) => $"node.id=={node.Id}";

    // The rest leaves the services room to grow, and their files in the page cache.
    private static long ChooseMemory(Node node, NodeResourceUsage usage)
    {
        var (total, free) = (node.Facts.MemoryBytes, node.Facts.MemoryBytes - usage.MemoryUsedBytes);
        return Math.Max(MinMemoryBytes, Math.Min(total / 2, free / 4 * 3));
    }
}
