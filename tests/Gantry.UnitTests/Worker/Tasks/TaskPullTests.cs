using System.Net;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Testing.Engine;
using Gantry.Worker.Docker;

namespace Gantry.UnitTests.Worker.Tasks;

/// <summary>Tests that an image pull runs once, is reported, and is cancelled with its task.</summary>
public sealed class TaskPullTests : IAsyncDisposable
{
    private readonly WorkerNode _worker = new();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Pull_progress_appears_in_the_task_message()
    {
        var task = _worker.NewTask("sim:pull-8s");
        _worker.Run(task);
        var reported = new List<string>();

        await _worker.AdvanceUntilAsync(() =>
        {
            if (_worker.FindStatus(task.Id) is { } now && reported.LastOrDefault() != now.Message)
                reported.Add(now.Message);
            return _worker.FindStatus(task.Id)?.State == TaskState.Running;
        });

        Assert.Equal(
            [
                "Pulling sim:pull-8s.",
                "Pulling sim:pull-8s: 9 of 38 MiB.",
                "Pulling sim:pull-8s: 19 of 38 MiB.",
                "Pulling sim:pull-8s: 28 of 38 MiB.",
            ],
            reported.Where(m => m.StartsWith("Pulling ", StringComparison.Ordinal)).Take(4)
        );
        Assert.DoesNotContain("Pulling", reported[^1], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_pull_without_progress_is_reported_with_its_start_time_to_all_waiting_tasks()
    {
        var startedAt = _worker.Time.GetUtcNow();
        var (first, second) = (_worker.NewTask("sim:pull-20s"), _worker.NewTask("sim:pull-20s"));
        _worker.Run(first);
        var status = await _worker.SaysAsync(first, o => o.PullingSince is not null);
        Assert.Equal(("Pulling sim:pull-20s.", startedAt), (status.Message, status.PullingSince));

        await _worker.AdvanceAsync(TimeSpan.FromSeconds(2));
        _worker.Run(second);

        Assert.Equal(
            "Pulling sim:pull-20s.",
            (await _worker.SaysAsync(second, o => o.PullingSince is not null)).Message
        );

        await _worker.AdvanceUntilAsync(() =>
            _worker.FindStatus(first.Id)?.Message == "Pulling sim:pull-20s: 9 of 38 MiB."
        );
        Assert.Equal(startedAt, _worker.FindStatus(first.Id)?.PullingSince);

        await _worker.AdvanceUntilAsync(() => _worker.FindStatus(first.Id)?.State == TaskState.Running);
        Assert.Null(_worker.FindStatus(first.Id)?.PullingSince);
    }

    [Fact]
    public async Task With_pull_policy_never_a_missing_image_fails_the_task_without_contacting_a_registry()
    {
        var requested = new System.Collections.Concurrent.ConcurrentBag<string>();
        _worker.Engine.Gate.Fault = call =>
        {
            requested.Add(call.Operation);
            return null;
        };
        var task = _worker.NewTask(spec: new ContainerSpec("sim:runs") { PullPolicy = PullPolicy.Never });

        _worker.Run(task);

        var status = await _worker.ReachesAsync(task, TaskState.Failed);
        Assert.Matches("'sim:runs'.*no other node has the image.*'never'", status.Message);
        Wording.Check(status.Message);
        Assert.DoesNotContain("pull image", requested);
        Assert.Empty(await _worker.GetContainersAsync());
    }

    [Fact]
    public async Task With_pull_policy_never_a_local_image_is_used()
    {
        _worker.Engine.AddLocalImage("sim:runs");
        var task = _worker.NewTask(spec: new ContainerSpec("sim:runs") { PullPolicy = PullPolicy.Never });

        _worker.Run(task);

        await _worker.ReachesAsync(task, TaskState.Running);
    }

    [Fact]
    public async Task A_pinned_image_is_found_by_digest_after_its_tag_has_moved()
    {
        _worker.Engine.AddLocalImage("sim:runs");
        var id = (await _worker.Engine.Images.InspectAsync("sim:runs", Ct)).Id;
        var task = _worker.NewTask($"app@{id}");

        _worker.Run(task);

        await _worker.ReachesAsync(task, TaskState.Running);
        Assert.Equal(id, Assert.Single(await _worker.GetContainersAsync()).Image);
    }

    [Theory]
    [InlineData("sim:runs", 55, 1)]
    [InlineData("sim:runs", 65, 2)]
    [InlineData("sim:runs@sha256:0000000000000000000000000000000000000000000000000000000000000001", 65, 0)]
    public async Task An_image_is_pulled_again_after_its_refresh_interval(string image, int seconds, int pulls)
    {
        var pulled = 0;
        _worker.Engine.Gate.Fault = call =>
        {
            if (call.Operation == "pull image")
                Interlocked.Increment(ref pulled);
            return null;
        };
        if (ImageReferenceParser.HasDigest(image))
            _worker.Engine.AddLocalImage(image, SimulatedImage.FromReference("sim:runs"));
        var spec = new ContainerSpec(image) { PullAfter = TimeSpan.FromMinutes(1) };
        var first = _worker.NewTask(image, spec: spec);
        _worker.Run(first);
        await _worker.ReachesAsync(first, TaskState.Running);

        await _worker.AdvanceAsync(TimeSpan.FromSeconds(seconds));
        var second = _worker.NewTask(image, spec: spec);
        _worker.Run(second);
        await _worker.ReachesAsync(second, TaskState.Running);

        Assert.Equal(pulls, pulled);
    }

    [Fact]
    public async Task A_pull_that_stalls_ends_its_task_so_that_another_node_can_try()
    {
        _worker.Engine.Gate.Fault = call =>
            call.Operation == "pull image"
                ? EngineException.CreateTimeout(call, EngineAddress.Default, EngineTimeouts.Default.PullSilence)
                : null;
        var task = _worker.NewTask("sim:runs");

        _worker.Run(task);

        var status = await _worker.ReachesAsync(task, TaskState.Rejected);
        Assert.Matches("'sim:runs'.* docker.io", status.Message);
        Wording.Check(status.Message);
    }

    [Fact]
    public async Task A_stop_during_a_slow_pull_cancels_the_pull_and_creates_nothing()
    {
        var task = _worker.NewTask("sim:pull-10m");
        var runner = _worker.Run(task);
        await _worker.SaysAsync(task, o => o.State == TaskState.Preparing);
        await _worker.AdvanceAsync(TimeSpan.FromSeconds(1));

        runner.SetDesired(task with { Desired = DesiredTaskState.Shutdown });

        var status = await _worker.ReachesAsync(task, TaskState.Shutdown);
        Assert.True(status.IsContainerGone);
        await _worker.AdvanceAsync(TimeSpan.FromMinutes(1));
        Assert.Empty(await _worker.Engine.Images.ListAsync(EngineObjectFilter.None, Ct));
        Assert.Empty(await _worker.GetContainersAsync());
    }

    [Fact]
    public async Task Two_tasks_share_one_pull_and_stopping_one_does_not_cancel_it()
    {
        var pulls = 0;
        _worker.Engine.Gate.Fault = call =>
        {
            if (call.Operation == "pull image")
                Interlocked.Increment(ref pulls);
            return null;
        };
        var (first, second) = (_worker.NewTask("sim:pull-10s"), _worker.NewTask("sim:pull-10s"));
        var leaving = _worker.Run(first);
        _worker.Run(second);
        await WorkerNode.WaitUntilAsync(() =>
            _worker.FindStatus(first.Id) is not null && _worker.FindStatus(second.Id) is not null
        );
        await _worker.AdvanceAsync(TimeSpan.FromSeconds(1));

        leaving.SetDesired(first with { Desired = DesiredTaskState.Shutdown });
        await _worker.ReachesAsync(first, TaskState.Shutdown);
        await _worker.AdvanceUntilAsync(() => _worker.FindStatus(second.Id)?.State == TaskState.Running);

        Assert.Equal(1, pulls);
    }

    [Fact]
    public async Task An_image_that_is_removed_just_before_it_is_used_is_pulled_again()
    {
        var isFirst = true;
        _worker.Engine.AddLocalImage("sim:runs");
        _worker.Engine.Gate.Fault = call =>
        {
            if (call.Operation != "create container" || !isFirst)
                return null;
            isFirst = false;
            return EngineException.CreateRefused(HttpStatusCode.NotFound, call, "No such image: sim:runs");
        };
        var task = _worker.NewTask();

        _worker.Run(task);

        await _worker.ReachesAsync(task, TaskState.Running);
    }

    public ValueTask DisposeAsync() => _worker.DisposeAsync();
}
