using Gantry.Model.Nodes;
using Gantry.Testing;
using Gantry.Worker.Docker.Usage;

namespace Gantry.UnitTests.Worker.Docker;

public sealed class UsageTests : IDisposable
{
    private const string Id = "6e7bbff0460f330789fd84df3e42a9ffb27d8b7d67be4327baf3de5cbd23b544";

    private readonly string _root = Directory.CreateTempSubdirectory("gantry-usage-").FullName;

    [Fact]
    public void Cgroup_v1_is_read_from_one_hierarchy_per_controller()
    {
        Write(
            "proc/self/mountinfo",
            $"""
            32 31 0:29 / {_root}/cg/cpu rw,relatime - cgroup cgroup rw,cpu
            33 31 0:30 / {_root}/cg/cpuacct rw,relatime - cgroup cgroup rw,cpuacct
            35 31 0:32 / {_root}/cg/memory rw,relatime - cgroup cgroup rw,memory
            39 31 0:36 / {_root}/cg/pids rw,relatime - cgroup cgroup rw,pids
            41 31 0:38 / {_root}/cg/unified rw,relatime - cgroup2 cgroup2 rw
            """
        );
        Write(
            "proc/77/cgroup",
            $"""
            9:name=systemd:/docker/{Id}
            8:pids:/docker/{Id}
            4:memory:/docker/{Id}
            2:cpuacct:/docker/{Id}
            0::/docker/{Id}
            """
        );
        Write($"cg/cpuacct/docker/{Id}/cpuacct.usage", "36039346\n");
        Write($"cg/memory/docker/{Id}/memory.usage_in_bytes", "7000000\n");
        Write($"cg/memory/docker/{Id}/memory.stat", "inactive_file 1\ntotal_inactive_file 2000000\n");
        Write($"cg/memory/docker/{Id}/memory.limit_in_bytes", "33554432\n");
        Write($"cg/memory/docker/{Id}/memory.oom_control", "oom_kill_disable 0\nunder_oom 0\noom_kill 3\n");
        Write($"cg/pids/docker/{Id}/pids.current", "12\n");

        Assert.Equal(
            new ContainerResourceUsage(36_039_346, 5_000_000, 33_554_432, Pids: 12, OomKills: 3),
            Reader().Read(77, Id)
        );
    }

    [Fact]
    public void Cgroup_v1_handles_an_unset_limit_and_shared_controllers()
    {
        Write(
            "proc/self/mountinfo",
            $"""
            32 31 0:29 / {_root}/cg/cpu,cpuacct rw,relatime shared:3 - cgroup cgroup rw,cpu,cpuacct
            35 31 0:32 / {_root}/cg/memory rw,relatime - cgroup cgroup rw,memory
            39 31 0:36 / {_root}/cg/pids rw,relatime - cgroup cgroup rw,pids
            """
        );
        Write(
            "proc/77/cgroup",
            $"""
            8:pids:/system.slice/docker-{Id}.scope
            4:memory:/system.slice/docker-{Id}.scope
            2:cpu,cpuacct:/system.slice/docker-{Id}.scope
            """
        );
        Write($"cg/cpu,cpuacct/system.slice/docker-{Id}.scope/cpuacct.usage", "5\n");
        Write($"cg/memory/system.slice/docker-{Id}.scope/memory.usage_in_bytes", "100\n");
        Write($"cg/memory/system.slice/docker-{Id}.scope/memory.limit_in_bytes", "9223372036854771712\n");

        Assert.Equal(
            new ContainerResourceUsage(
                CpuNanos: 5,
                MemoryBytes: 100,
                MemoryLimitBytes: null,
                Pids: null,
                OomKills: null
            ),
            Reader().Read(77, Id)
        );
    }

    [Fact]
    public void Cgroup_v2_is_read_from_the_engine_group_even_if_init_moved_to_a_child_group()
    {
        Write("proc/self/mountinfo", $"30 23 0:26 / {_root}/cg rw,nosuid shared:4 - cgroup2 cgroup2 rw,nsdelegate\n");
        Write("proc/77/cgroup", $"0::/system.slice/docker-{Id}.scope/init.scope\n");
        var folder = $"cg/system.slice/docker-{Id}.scope";
        Write($"{folder}/cpu.stat", "usage_usec 1234\nuser_usec 1000\nsystem_usec 234\n");
        Write($"{folder}/memory.current", "900\n");
        Write($"{folder}/memory.stat", "anon 10\ninactive_file 400\n");
        Write($"{folder}/memory.max", "max\n");
        Write($"{folder}/memory.events", "low 0\nhigh 0\nmax 0\noom 1\noom_kill 1\n");
        Write($"{folder}/pids.current", "2\n");

        Assert.Equal(
            new ContainerResourceUsage(
                CpuNanos: 1_234_000,
                MemoryBytes: 500,
                MemoryLimitBytes: null,
                Pids: 2,
                OomKills: 1
            ),
            Reader().Read(77, Id)
        );
    }

    [Fact]
    public void An_exited_or_reused_pid_has_no_usage()
    {
        Write("proc/self/mountinfo", $"30 23 0:26 / {_root}/cg rw - cgroup2 cgroup2 rw\n");
        Write("proc/78/cgroup", "0::/user.slice\n");

        Assert.Null(Reader().Read(77, Id));
        Assert.Null(Reader().Read(78, Id));
    }

    [Fact]
    public void Host_usage_includes_CPUs_memory_and_utilization_between_two_samples()
    {
        WriteHost("cpu  100 0 100 700 100 0 0 0 0 0");
        var reader = new HostUsageReader(Path.Combine(_root, "proc"));
        using var sampler = new HostUsageSampler(reader, HostIo(), TimeProvider.System);

        Assert.Null(sampler.Latest);
        sampler.Sample();
        var first = sampler.Latest;
        WriteHost("cpu  120 5 105 750 110 3 2 5 999 999");
        sampler.Sample();

        Assert.Equal(new HostCapacity(Cpus: 2, MemoryBytes: 24684092L * 1024), reader.ReadFacts());
        Assert.Equal(
            new HostResourceUsage(CpuBusyShare: null, LoadOneMinute: 12.01, MemoryAvailableBytes: 23784624L * 1024),
            first
        );
        Assert.Equal(0.4, sampler.Latest?.CpuBusyShare);
    }

    [Fact]
    public void Host_traffic_sums_physical_devices_and_excludes_reset_counters()
    {
        var time = new ManualTime();
        WriteHost("cpu  100 0 100 700 100 0 0 0 0 0");
        WriteIo(("lo", 5, 5), ("eth0", 1_000, 500), ("eth1", 900_000, 7), ("veth1", 1, 1));
        Directory.CreateDirectory(Path.Combine(_root, "sys/class/net/eth0/device"));
        Directory.CreateDirectory(Path.Combine(_root, "sys/class/net/eth1/device"));
        Directory.CreateDirectory(Path.Combine(_root, "sys/block/vda/device"));
        using var sampler = new HostUsageSampler(new HostUsageReader(Path.Combine(_root, "proc")), HostIo(), time);

        sampler.Sample();
        Assert.Null(sampler.NodeUsage.Io);
        time.Advance(TimeSpan.FromSeconds(5));
        WriteIo(("lo", 9_000, 9_000), ("eth0", 6_000, 1_500), ("eth1", 40, 2_007), ("veth1", 9_000, 9_000));
        sampler.Sample();

        Assert.Equal(new IoRates(ReceivedBytesPerSecond: 1_000, SentBytesPerSecond: 600, 0, 0), sampler.NodeUsage.Io);

        // A device that was plugged in already has high counters, and the disk wrote 20 sectors in ten seconds.
        time.Advance(TimeSpan.FromSeconds(5));
        Directory.CreateDirectory(Path.Combine(_root, "sys/class/net/usb0/device"));
        WriteIo(("eth0", 6_000, 1_500), ("eth1", 40, 2_007), ("usb0", 1L << 50, 1L << 50));
        Write(
            "proc/diskstats",
            " 254 0 vda 7 0 10 0 9 0 40 0 0 0 0\n 254 1 vda1 7 0 10 0 9 0 40 0 0 0 0\n 253 0 dm-0 7 0 10 0 9 0 40 0 0 0 0\n"
        );
        sampler.Sample();

        Assert.Equal(new IoRates(500, 300, ReadBytesPerSecond: 0, WrittenBytesPerSecond: 1_024), sampler.NodeUsage.Io);
    }

    [Fact]
    public void A_machine_without_physical_devices_has_the_traffic_of_its_default_route()
    {
        WriteIo(("lo", 5, 5), ("eth0", 1_000, 500), ("docker0", 7, 7));
        Write("proc/net/route", "Iface\tDestination\tGateway\neth0\t00000000\t010200C0\ndocker0\t000011AC\t00000000\n");

        Assert.Equal(new IoCounters(1_000, 500, 0, 0), Assert.Single(HostIo().Read()).Value);
    }

    [Fact]
    public void Traffic_of_a_container_is_read_from_its_network_and_its_cgroup()
    {
        Write("proc/self/mountinfo", $"30 23 0:26 / {_root}/cg rw - cgroup2 cgroup2 rw\n");
        Write("proc/77/cgroup", $"0::/docker/{Id}\n");
        Write("proc/77/net/dev", GetInterfaces(("lo", 5, 5), ("eth0", 100, 10), ("eth1", 200, 20)));
        Write($"cg/docker/{Id}/cpu.stat", "usage_usec 1234\n");
        Write($"cg/docker/{Id}/memory.current", "900\n");
        Write(
            $"cg/docker/{Id}/io.stat",
            "254:0 rbytes=4096 wbytes=512 rios=1 wios=1 dbytes=0 dios=0\n8:0 rbytes=1 wbytes=2 rios=1 wios=1 dbytes=0 dios=0\n"
        );

        Assert.Equal(
            new ContainerUsageCounters(1_234_000, 900, new IoCounters(300, 30, 4097, 514)),
            Reader().ReadCounters(77, Id, hasNetwork: true)
        );
        Assert.Equal(new IoCounters(0, 0, 4097, 514), Reader().ReadCounters(77, Id, hasNetwork: false)?.Io);
        Assert.Null(Reader().ReadCounters(78, Id, hasNetwork: true));
    }

    [Fact]
    public void Cgroup_v1_counts_disk_traffic_in_a_separate_controller()
    {
        Write(
            "proc/self/mountinfo",
            $"""
            32 31 0:29 / {_root}/cg/cpuacct rw - cgroup cgroup rw,cpuacct
            33 31 0:30 / {_root}/cg/memory rw - cgroup cgroup rw,memory
            34 31 0:31 / {_root}/cg/blkio rw - cgroup cgroup rw,blkio
            """
        );
        Write("proc/77/cgroup", $"7:blkio:/docker/{Id}\n4:memory:/docker/{Id}\n2:cpuacct:/docker/{Id}\n");
        Write($"cg/cpuacct/docker/{Id}/cpuacct.usage", "5\n");
        Write(
            $"cg/blkio/docker/{Id}/blkio.throttle.io_service_bytes",
            "254:0 Read 4096\n254:0 Write 512\n254:0 Sync 0\n254:0 Total 4608\nTotal 4608\n"
        );

        Assert.Equal(
            new ContainerUsageCounters(5, 0, new IoCounters(0, 0, 4096, 512)),
            Reader().ReadCounters(77, Id, hasNetwork: true)
        );
    }

    [Fact]
    public void CPU_utilization_stays_between_0_and_1_even_if_counters_go_backwards()
    {
        var before = CpuTimes.Parse("cpu  100 0 0 100 50 0 0 0");

        Assert.Equal(1, CpuTimes.Parse("cpu  150 0 0 100 30 0 0 0").GetBusyShareSince(before));
        Assert.Null(before.GetBusyShareSince(before));
        Assert.Throws<FormatException>(() => CpuTimes.Parse("intr 5"));
    }

    public void Dispose() => Directory.Delete(_root, recursive: true);

    private ContainerUsageReader Reader() => new(Path.Combine(_root, "proc"));

    private HostIoReader HostIo() => new(Path.Combine(_root, "proc"), Path.Combine(_root, "sys"));

    private void WriteIo(params (string Name, long Received, long Sent)[] interfaces)
    {
        Write("proc/net/dev", GetInterfaces(interfaces));
        Write("proc/net/route", "Iface\tDestination\tGateway\n");
        Write(
            "proc/diskstats",
            " 254 0 vda 7 0 10 0 9 0 20 0 0 0 0\n 254 1 vda1 7 0 10 0 9 0 20 0 0 0 0\n 253 0 dm-0 7 0 10 0 9 0 20 0 0 0 0\n"
        );
    }

    private static string GetInterfaces(params (string Name, long Received, long Sent)[] interfaces) =>
        "Inter-|   Receive                                                |  Transmit\n face |bytes    packets errs drop fifo frame compressed multicast|bytes    packets errs drop fifo colls carrier compressed\n"
        + string.Concat(
            interfaces.Select(i => $"  {i.Name}:{i.Received, 8} 8 0 0 0 0 0 0 {i.Sent, 8} 7 0 0 0 0 0 0\n")
        );

    private void WriteHost(string cpu)
    {
        WriteIo();
        Write("proc/stat", $"{cpu}\ncpu0 1 2 3 4\ncpu1 1 2 3 4\nintr 5\n");
        Write("proc/loadavg", "12.01 13.38 8.86 5/205 11259\n");
        Write(
            "proc/meminfo",
            "MemTotal:       24684092 kB\nMemFree:        21932156 kB\nMemAvailable:   23784624 kB\n"
        );
    }

    private void Write(string path, string text)
    {
        var full = Path.Combine(_root, path);
        Directory.CreateDirectory(Path.GetDirectoryName(full)!);
        File.WriteAllText(full, text);
    }
}
