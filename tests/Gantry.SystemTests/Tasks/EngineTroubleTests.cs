using Gantry.Model.Deployments;
using Gantry.Model.Nodes;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Tasks;

/// <summary>Tests an engine that is down, hangs, interrupts its event stream or drops responses.</summary>
public sealed class EngineTroubleTests(LocalEngine engine) : IAsyncLifetime
{
    private EngineProxy _proxy = null!;
    private ServerProcess _server = null!;

    public async ValueTask InitializeAsync()
    {
        var path = Path.Combine(Path.GetTempPath(), Path.GetRandomFileName() + ".sock");
        _proxy = new EngineProxy(path, engine.Address.SocketPath);
        _server = await ServerProcess.StartAsync(engine, TestContext.Current.CancellationToken, path);
    }

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        await _proxy.DisposeAsync();
    }

    [Fact]
    public async Task A_hung_engine_is_detected_and_blocks_nothing_else()
    {
        var ct = TestContext.Current.CancellationToken;
        var hungStack = RandomStack.CreateName("hung");
        var waitingStack = RandomStack.CreateName("waiting");
        await _server.DeployAndWaitAsync(hungStack, Composes.Sleeper(replicas: 2), ct);
        var before = await _server.Cluster.GetStartTimesAsync(hungStack, ct);

        _proxy.Hang();
        await UntilNodeIsAsync(NodeState.EngineDown, ct);
        var response = await _server.Api.DeployAsync(waitingStack, Composes.Sleeper(), ct);
        _proxy.Resume();

        await UntilNodeIsAsync(NodeState.Ready, ct);
        Assert.Equal(
            DeploymentState.Succeeded,
            (await _server.WaitForDeploymentAsync(response.DeploymentId!.Value, Eventually.WaitTimeout, ct)).State
        );
        Assert.Equal(before, await _server.Cluster.GetStartTimesAsync(hungStack, ct));
    }

    [Fact]
    public async Task Polling_compensates_for_lost_engine_events()
    {
        var ct = TestContext.Current.CancellationToken;
        var stack = RandomStack.CreateName("blind");
        await _server.DeployAndWaitAsync(stack, Composes.Sleeper(replicas: 3), ct);
        var victims = await _server.Cluster.GetRunningAsync(stack, ct);
        var starts = await _server.Cluster.GetStartTimesAsync(stack, ct);

        // Kill a different container during each engine outage.
        foreach (var victim in victims)
        {
            _proxy.GoDown();
            await _server.Cluster.KillAsync(victim.Id, ct);
            _proxy.ComeUp();
        }

        await _server.WaitUntilAsync(
            async token =>
                (await _server.Cluster.GetRunningAsync(stack, token)) is { Count: 3 }
                && !(await _server.Cluster.GetStartTimesAsync(stack, token)).Intersect(starts).Any(),
            Eventually.WaitTimeout,
            "all three are restarted",
            ct
        );
    }

    [Theory]
    [InlineData("/containers/create")]
    [InlineData("/start")]
    public async Task A_call_whose_answer_is_lost_is_not_carried_out_twice(string call)
    {
        var ct = TestContext.Current.CancellationToken;
        var stack = RandomStack.CreateName("once");
        const int Replicas = 6;
        var folder = Directory.CreateDirectory(Path.Combine(_server.Folder, "out")).FullName;
        _proxy.LoseAnswersTo(call, times: Replicas);
        await using var sampler = new InvariantSampler(_server.Cluster);

        var compose = Composes.Shell(
            "echo run >> /out/runs; exec sleep 3600",
            "stop_signal: SIGKILL",
            $"volumes: ['{folder}:/out']",
            $"deploy: {{replicas: {Replicas}}}"
        );
        await _server.DeployAndWaitAsync(stack, compose, ct);

        Assert.Equal(Replicas, _proxy.Lost);
        Assert.Equal(Replicas, (await File.ReadAllLinesAsync(Path.Combine(folder, "runs"), ct)).Length);
        Assert.Equal(Replicas, (await _server.Cluster.GetContainersAsync(ct)).Count);
        await sampler.AssertHeldAsync();
    }

    private Task<TimeSpan> UntilNodeIsAsync(NodeState state, CancellationToken ct) =>
        _server.WaitUntilAsync(
            async token => (await _server.Api.GetNodesAsync(token)).Items.SingleOrDefault()?.State == state,
            Eventually.WaitTimeout,
            $"the node is {state}",
            ct
        );
}
