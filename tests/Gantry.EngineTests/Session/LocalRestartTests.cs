using Gantry.EngineTests.Testing;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Testing.Docker;
using Gantry.Wire;
using Gantry.Worker.Tasks;

namespace Gantry.EngineTests.Session;

/// <summary>Tests which containers a worker restarts while no manager is reachable.</summary>
public sealed class LocalRestartTests(LocalEngine local) : IAsyncDisposable
{
    private readonly RealWorker _worker = new(local.Engine);
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gantry-restart-");

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(RestartCondition.OnFailure, 3, 0, 2)]
    [InlineData(RestartCondition.Any, 0, 1, 1)]
    [InlineData(RestartCondition.OnFailure, 0, 0, null)]
    public async Task A_container_is_restarted_as_often_as_its_policy_allows(
        RestartCondition condition,
        int exitCode,
        int managerRestarts,
        int? restarts
    )
    {
        var task = CreateTask(exitCode, new RestartPolicy(condition, MaxAttempts: 2)) with
        {
            RestartCount = managerRestarts,
        };
        await RunAndExitAsync(task);

        var status = await WaitForEndWithoutManagerAsync(task);

        Assert.Equal(exitCode, status.ExitCode);
        Assert.Equal(restarts, status.LocalRestarts?.Count);
        Assert.Equal(restarts is not null, status.LocalRestarts is { IsExhausted: true });
    }

    [Fact]
    public async Task A_container_that_can_write_to_a_shared_host_folder_is_not_restarted()
    {
        var task = CreateTask(3, new RestartPolicy(MaxAttempts: 1), isReadOnly: false) with
        {
            RestartRules = new RestartRules { HasSharedFolders = true },
        };
        await RunAndExitAsync(task);

        var status = await WaitWithoutManagerAsync(task, s =>
            s.Message.StartsWith("Waiting for a manager", StringComparison.Ordinal)
        );
        Assert.Equal((true, null), (status.HasExited, status.LocalRestarts));
    }

    [Fact]
    public async Task A_container_is_not_restarted_after_its_disconnect_timeout()
    {
        var task = CreateTask(3, new RestartPolicy(MaxAttempts: 1)) with { StopAfter = TimeSpan.FromMilliseconds(1) };
        await RunAndExitAsync(task);

        Assert.Null((await WaitForEndWithoutManagerAsync(task)).LocalRestarts);
    }

    public async ValueTask DisposeAsync()
    {
        await _worker.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    private AssignedTask CreateTask(int exitCode, RestartPolicy policy, bool isReadOnly = true)
    {
        var spec = RealWorker.Shell($"until [ -e /host/exit ]; do usleep 20000; done; exit {exitCode}") with
        {
            Mounts = [new Mount(MountType.Bind, _folder.FullName, "/host") { ReadOnly = isReadOnly }],
        };
        return _worker.NewTask(spec) with { LocalRestartPolicy = policy };
    }

    private async Task RunAndExitAsync(AssignedTask task)
    {
        await _worker.RunAsync(task, Ct);
        Assert.NotEmpty(_worker.FindStatus(task)!.Addresses);
        _folder.CreateSubdirectory("exit");
        await Eventually.HoldsAsync(
            async () =>
            {
                await _worker.Tasks.PostAsync(new NodeTaskReconcilerMessage.ContainerChanged(task.Id), Ct);
                return _worker.FindStatus(task) is { Addresses: [] }
                    && _worker.Tasks.Find(task.Id)!.Container!.Pid == 0;
            },
            "the container has exited",
            Ct
        );
    }

    private Task<ObservedTaskStatus> WaitForEndWithoutManagerAsync(AssignedTask task) =>
        WaitWithoutManagerAsync(task, status => status.State.IsTerminal());

    private async Task<ObservedTaskStatus> WaitWithoutManagerAsync(
        AssignedTask task,
        Func<ObservedTaskStatus, bool> isDone
    )
    {
        await Eventually.HoldsAsync(
            async () =>
            {
                await _worker.Tasks.PostAsync(new NodeTaskReconcilerMessage.ContainerChanged(task.Id), Ct);
                await _worker.Tasks.PostAsync(
                    new NodeTaskReconcilerMessage.ManagerUnreachable(TimeSpan.FromMinutes(1)),
                    Ct
                );
                return isDone(_worker.FindStatus(task)!);
            },
            "the task has the expected status",
            Ct
        );
        return _worker.FindStatus(task)!;
    }
}
