using static Gantry.Model.Services.PassThroughKey;

namespace Gantry.Model.Services;

/// <summary>The table from which the compose reader and writer, the importers, the command line and the worker handle these keys.</summary>
public static class PassThroughKeys
{
    public static IReadOnlyList<PassThroughKey> All { get; } =
    [
        new Text("cgroup_parent", "CgroupParent", c => c.CgroupParent, (c, value) => c with { CgroupParent = value }),
        new Number(
            "cpu_period",
            "CpuPeriod",
            c => c.Cpu?.PeriodMicros,
            (c, value) => c.WithCpu(cpu => cpu with { PeriodMicros = value })
        )
        {
            IsMicroseconds = true,
        },
        new Number(
            "cpu_quota",
            "CpuQuota",
            c => c.Cpu?.QuotaMicros,
            (c, value) => c.WithCpu(cpu => cpu with { QuotaMicros = value })
        )
        {
            IsMicroseconds = true,
            Min = -1,
        },
        new Number(
            "cpu_rt_period",
            "CpuRealtimePeriod",
            c => c.Cpu?.RealtimePeriodMicros,
            (c, value) => c.WithCpu(cpu => cpu with { RealtimePeriodMicros = value })
        )
        {
            IsMicroseconds = true,
        },
        new Number(
            "cpu_rt_runtime",
            "CpuRealtimeRuntime",
            c => c.Cpu?.RealtimeRuntimeMicros,
            (c, value) => c.WithCpu(cpu => cpu with { RealtimeRuntimeMicros = value })
        )
        {
            IsMicroseconds = true,
        },
        new Number(
            "cpu_shares",
            "CpuShares",
            c => c.Cpu?.Shares,
            (c, value) => c.WithCpu(cpu => cpu with { Shares = value })
        ),
        new Text("cpuset", "CpusetCpus", c => c.Cpu?.Set, (c, value) => c.WithCpu(cpu => cpu with { Set = value })),
        new Flag(
            "oom_kill_disable",
            "OomKillDisable",
            c => c.Memory?.OomKillDisable,
            (c, value) => c.WithMemory(memory => memory with { OomKillDisable = value })
        ),
        new Number(
            "oom_score_adj",
            "OomScoreAdj",
            c => c.Memory?.OomScoreAdj,
            (c, value) => c.WithMemory(memory => memory with { OomScoreAdj = (int)value })
        )
        {
            Min = -1000,
            Max = 1000,
            OptionHelp = "-1000 to 1000; higher values are killed first when memory runs out",
        },
        new Flag("privileged", "Privileged", c => c.Privileged, (c, value) => c with { Privileged = value }),
    ];
}
