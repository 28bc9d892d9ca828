using Gantry.Model.Api;
using Gantry.Model.Nodes;
using Gantry.Model.Tasks;
using Gantry.Worker.Docker.Usage;
using Gantry.Worker.Session;
using Gantry.Worker.Tasks;

namespace Gantry.UnitTests.Worker.Session;

public sealed class TaskUsageSamplerTests : IAsyncDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("gantry-usage-").FullName;
    private readonly WorkerNode _worker = new();

    [Fact]
    public async Task A_heartbeat_has_the_means_of_the_last_two_intervals()
    {
        var runner = await RunAsync();
        var sampler = Sampler(runner);
        foreach (var (seconds, received) in new[] { (0, 1_000_000), (5, 1_030_000), (5, 1_030_000), (5, 1_050_000) })
        {
            Use(runner, cpuMicros: received, memory: 1000, received);
            _worker.Time.Advance(TimeSpan.FromSeconds(seconds));
            sampler.GetLoads();
        }

        var load = Assert.Single(sampler.GetLoads());

        Assert.Equal((0.002, 1000, new IoRates(2_000, 0, 0, 0)), (load.CpuShare, load.MemoryBytes, load.Io));
    }

    [Fact]
    public async Task Reset_counters_yield_no_rate()
    {
        var runner = await RunAsync();
        var sampler = Sampler(runner);
        Use(runner, cpuMicros: 10_000_000, memory: 1000, received: 1 << 30);
        sampler.GetLoads();
        _worker.Time.Advance(TimeSpan.FromSeconds(5));
        Use(runner, cpuMicros: 1_000, memory: 1000, received: 5_000);
        sampler.GetLoads();

        var load = Assert.Single(sampler.GetLoads());

        Assert.Equal((0, new IoRates(0, 0, 0, 0)), (load.CpuShare, load.Io));
    }

    [Fact]
    public async Task A_running_task_reports_recent_average_CPU_and_current_memory()
    {
        var runner = await RunAsync();
        var sampler = Sampler(runner);
        Use(runner, cpuMicros: 10_000_000, memory: 1000);
        sampler.GetLoads();
        _worker.Time.Advance(TimeSpan.FromSeconds(5));
        Use(runner, cpuMicros: 12_500_000, memory: 2000);
        sampler.GetLoads();
        Use(runner, cpuMicros: 99_000_000, memory: 3000);

        var usage = Assert.Single(sampler.Read("n1"));

        Assert.Equal(
            new TaskResourceUsage(
                runner.Id.ToString(),
                "n1",
                CpuShare: 0.5,
                MemoryBytes: 3000,
                MemoryLimitBytes: 8000,
                Pids: 2
            )
            {
                Io = new IoRates(0, 0, 0, 0),
            },
            usage
        );
    }

    [Fact]
    public async Task Before_a_second_sample_CPU_usage_is_the_lifetime_average()
    {
        var runner = await RunAsync();
        var sampler = Sampler(runner);
        _worker.Time.Advance(TimeSpan.FromSeconds(10));
        Use(runner, cpuMicros: 20_000_000, memory: 1000);

        Assert.Equal(2, Assert.Single(sampler.Read("n1")).CpuShare);
        sampler.GetLoads();
        Assert.Equal(2, Assert.Single(sampler.Read("n1")).CpuShare);
    }

    [Fact]
    public async Task Only_running_tasks_have_a_usage()
    {
        var (runner, gone) = (await RunAsync(), await RunAsync());
        var sampler = Sampler(runner, gone);
        Use(runner, cpuMicros: 1, memory: 1000);

        Assert.Equal(runner.Id.ToString(), Assert.Single(sampler.Read("n1")).Task);
    }

    public async ValueTask DisposeAsync()
    {
        await _worker.DisposeAsync();
        Directory.Delete(_root, recursive: true);
    }

    private TaskUsageSampler Sampler(params TaskRunner[] runners)
    {
        Write("proc/self/mountinfo", $"30 23 0:26 / {_root}/cg rw - cgroup2 cgroup2 rw\n");
        return new TaskUsageSampler(() => runners, new ContainerUsageReader(Path.Combine(_root, "proc")), _worker.Time);
    }

    private async Task<TaskRunner> RunAsync()
    {
        var task = _worker.NewTask();
        var runner = _worker.Run(task);
        await _worker.ReachesAsync(task, TaskState.Running);
        return runner;
    }

    private void Use(TaskRunner runner, long cpuMicros, long memory, long received = 0)
    {
        var (pid, id) = (runner.Container?.Pid, runner.Container?.Id);
        Write($"proc/{pid}/cgroup", $"0::/docker/{id}\n");
        Write($"proc/{pid}/net/dev", $"eth0: {received} 0 0 0 0 0 0 0 0 0\n");
        Write($"cg/docker/{id}/cpu.stat", $"usage_usec {cpuMicros}\n");
        Write($"cg/docker/{id}/memory.current", $"{memory}\n");
        Write($"cg/docker/{id}/memory.max", "8000\n");
        Write($"cg/docker/{id}/pids.current", "2\n");
    }

    private void Write(string path, string text)
    {
        var full = Path.Combine(_root, path);
        Directory.CreateDirectory(Path.GetDirectoryName(full) ?? _root);
        File.WriteAllText(full, text);
    }
}
