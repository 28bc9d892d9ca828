using Gantry.Benchmarks.Clusters;
using Gantry.Benchmarks.Features;
using Gantry.Benchmarks.Servers;

namespace Gantry.Benchmarks;

internal static class BenchmarkList
{
    public static IReadOnlyList<Benchmark> Summary { get; } =
    [
        .. FeatureSpeed.Benchmarks,
        RestartUnderLoad.Benchmark,
        DeploySpeed.Benchmark,
        RollingUpdateSpeed.Benchmark,
        FailoverSpeed.Benchmark,
        DatabaseRestartSpeed.Benchmark,
        IngressSpeed.Benchmark,
        DnsSpeed.Benchmark,
        RegistrySpeed.Benchmark,
        BuildSpeed.Benchmark,
        CostAtRest.Benchmark,
    ];

    // The benchmarks run sequentially in this order, so that each has the machine to itself.
    public static IReadOnlyList<Benchmark> All { get; } =
    [
        .. Summary,
        ChangeSpeed.Benchmark,
        Growth.Benchmark,
        AlertSpeed.Benchmark,
        ClusterDeploySpeed.Benchmark,
        UpdateLossBesideSwarm.Benchmark,
        RecoverySpeed.Load,
        RecoverySpeed.Recovery,
        OutageTable.Benchmark,
        PortForwardSpeed.Benchmark,
        ProvisioningSpeed.Benchmark,
        ImageTransferSpeed.Benchmark,
        ImageEditSpeed.Benchmark,
        TrafficSpeed.Vip,
        TrafficSpeed.Mesh,
    ];

    /// <param name="names">Empty for all.</param>
    public static List<Benchmark> Choose(string[] names) =>
        [
            .. All.Where(benchmark =>
                names is []
                || names.Contains(benchmark.Name)
                || (names.Contains("summary") && Summary.Contains(benchmark))
            ),
        ];
}
