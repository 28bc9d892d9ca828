using System.Runtime.CompilerServices;
using Gantry.Cli.Output;
using Gantry.Model.Tasks;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.LongRuns;

/// <summary>The stores of <c>samples/stores</c> on three nodes, while a client writes and notes each acknowledgement.</summary>
[Collection(nameof(Alone))]
[Trait(Tier.Name, Tier.Stateful)]
public sealed class ClusteredStoreTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("etcd", "lab/etcd:3", "etcd1 etcd2 etcd3")]
    [InlineData("galera", "lab/mariadb:10", "galera")]
    [InlineData("mongo", "lab/mongo:8", "mongo")]
    [InlineData("rabbitmq", "lab/rabbitmq:3", "rabbitmq")]
    [InlineData("redis", "lab/redis-cluster:7", "redis")]
    public async Task A_store_keeps_its_quorum_and_every_acknowledged_write(string store, string image, string services)
    {
        Assert.SkipUnless(LongRun.IsEnabled, "Run it with ./dev test-long stateful.");
        var samples = Path.GetFullPath($"{GetFolder()}/../../../samples/stores");
        await HostTool.RunAsync(Ct, $"{samples}/make-images");
        await using var cluster = await LabCluster.StartAsync(workers: 2, Ct);
        await ShopImages.LoadAsync([image, "lab/stores:12"], cluster.Lab.Machines, Ct);
        var client = new GantryCommand(cluster.ClientFolder)
        {
            ["GANTRY_HOST"] = $"unix://{cluster.Server.SocketPath}",
            ["STORE"] = store,
            ["STORE_PASSWORD"] = RandomStack.CreateName("password"),
            ["ERLANG_COOKIE"] = RandomStack.CreateName("cookie"),
        };
        var deploy = $"gantry deploy {store} --yes --timeout 170s -f {samples}/{store}.yaml";
        await RunAsync(deploy);
        await RunAsync($"gantry deploy ledger --yes -f {GetFolder()}/writer.yaml");
        await WaitForWritesAsync();

        // The update begins while the crashed member is still down.
        var machine = cluster
            .Workers.Select(worker => worker.Machine)
            .First(worker => worker.Engine.Running().Any(container => IsMember(container.Slot)));
        await machine.Engine.RunDockerAsync(
            Ct,
            "kill",
            machine.Engine.Running().First(container => IsMember(container.Slot)).Id
        );
        await KeepQuorumAsync(Update("labels: {version: two}"));
        await KeepQuorumAsync(Update("entrypoint: 'false'"), ExitCode.DeploymentFailed);
        await KeepQuorumAsync($"gantry node drain {machine.Name} --move-volumes");
        await RunAsync($"gantry stack stop {store}");
        await RunAsync($"gantry stack start {store} --timeout 170s");
        await WaitForWritesAsync();

        Assert.Equal("", await RunAsync($"gantry exec ledger_writer python3 /ledger.py {store} check"));
        TestContext.Current.TestOutputHelper?.WriteLine(
            await RunAsync("gantry exec ledger_writer wc -l /ledger/acknowledged")
        );

        bool IsMember(string task) => task.StartsWith($"{store}_{store}", StringComparison.Ordinal);

        string Update(string setting) =>
            $"echo \"services: {{{string.Join(", ", services.Split(' ').Select(name => $"{name}: {{{setting}}}"))}}}\" >update.yaml; {deploy} -f update.yaml";

        async Task<int> CountReadyAsync() =>
            (await cluster.Server.Api.GetTasksAsync(store, all: true, Ct)).Count(task =>
                IsMember(task.Name)
                && task is { Observed.State: TaskState.Running, Observed.Health: TaskHealth.Healthy }
                && cluster.Running().Any(container => container.Id == task.Observed.ContainerId)
            );

        async Task KeepQuorumAsync(string script, int exitCode = ExitCode.Ok)
        {
            var running = RunAsync(script, exitCode);
            await Eventually.HoldsAsync(
                async _ =>
                {
                    var ready = await CountReadyAsync();
                    if (ready < 2)
                        Assert.Fail(await DescribeAsync($"{ready} members are ready during: {script}"));
                    return running.IsFaulted || (running.IsCompleted && ready == 3);
                },
                2 * Timeout,
                () => DescribeAsync($"all members are ready after: {script}"),
                Ct
            );
            await running;
            await WaitForWritesAsync();
        }

        Task WaitForWritesAsync() =>
            RunAsync(
                "gantry exec ledger_writer sh -c 'timeout 90 tail -F -n 0 /ledger/acknowledged | head -n 20 | wc -l | grep -x 20'"
            );

        async Task<string> RunAsync(string script, int exitCode = ExitCode.Ok)
        {
            var outcome = await client.RunScriptAsync(script, Ct);
            if (outcome.ExitCode != exitCode)
                Assert.Fail(await DescribeAsync($"{script}: {outcome}"));
            return outcome.Output.Trim();
        }

        async Task<string> DescribeAsync(string claim) =>
            await cluster.FormatDiagnosticsAsync(
                $"{claim}\n{await client.RunScriptAsync($"gantry logs --tail 20 {store}; gantry logs --tail 5 ledger", Ct)}"
            );
    }

    internal static string GetFolder([CallerFilePath] string here = "") => Path.GetDirectoryName(here)!;
}
