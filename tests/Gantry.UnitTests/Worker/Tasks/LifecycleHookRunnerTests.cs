using Gantry.Model.Services;
using Gantry.Model.Tasks;

namespace Gantry.UnitTests.Worker.Tasks;

public sealed class LifecycleHookRunnerTests : IAsyncDisposable
{
    private readonly WorkerNode _worker = new();

    [Fact]
    public async Task A_task_whose_post_start_command_hangs_can_be_stopped()
    {
        var hangs = false;
        _worker.Engine.Gate.Duration = call =>
            (hangs |= call.Operation == "start exec") && call.Operation == "start exec"
                ? TimeSpan.FromDays(1)
                : TimeSpan.Zero;
        var task = _worker.NewTask(spec: new ContainerSpec("sim:runs") { PostStart = [new LifecycleHook(["wait"])] });
        var runner = _worker.Run(task);
        await WorkerNode.WaitUntilAsync(() => hangs);

        runner.SetDesired(task with { Desired = DesiredTaskState.Shutdown });

        await _worker.AdvanceUntilAsync(() => _worker.FindStatus(task.Id)?.State == TaskState.Shutdown);
    }

    public ValueTask DisposeAsync() => _worker.DisposeAsync();
}
