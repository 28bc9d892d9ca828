using Gantry.Manager.Features.Apps.Jobs;
using Gantry.Manager.Features.Apps.Services;
using Gantry.Manager.Features.Apps.Stacks;
using Gantry.Manager.Features.Apps.Tasks;
using Gantry.Model.Services;
using Gantry.Model.Settings;
using Gantry.Model.Tasks;
using Gantry.Store;
using SampleObjects = Gantry.UnitTests.Store.SampleObjects;

namespace Gantry.UnitTests.Manager.Features.Apps.Services;

/// <summary>Tests the state that is shown for a service.</summary>
public sealed class ServiceItemMapperTests
{
    private readonly SampleObjects _samples = new();
    private readonly Transaction _tx = SampleObjects.Draft();

    public ServiceItemMapperTests() => _tx.Put(new ClusterSettings(_samples.Ids.CreateClusterId(), SampleObjects.Time));

    [Theory]
    [InlineData(TaskState.Complete, TaskState.Complete, "complete", 0)]
    [InlineData(TaskState.Complete, TaskState.Running, "running", 1)]
    [InlineData(TaskState.Complete, TaskState.Failed, "degraded", 1)]
    public void A_job_is_complete_when_all_its_tasks_are(TaskState first, TaskState second, string word, int wanted)
    {
        var job = _samples.Service("job");
        job = job with
        {
            FileSpec = job.FileSpec with
            {
                Replicas = 2,
                Restart = job.FileSpec.Restart with { Condition = RestartCondition.None },
            },
        };
        _tx.Put(job);
        _tx.Put(_samples.Task(job, 1, state: first));
        _tx.Put(_samples.Task(job, 2, state: second));

        var item = ServiceItemMapper.ToItem(_tx.State, job);

        Assert.Equal((word, wanted), (item.State, item.Wanted));
    }

    [Fact]
    public void A_crash_loop_is_the_state_of_its_task_its_service_and_its_stack()
    {
        var (stack, web) = (SampleObjects.Stack("shop"), _samples.Service("web"));
        var task = _samples.Task(web, 1, state: TaskState.Running) with { IsCrashLooping = true };
        _tx.Put(stack);
        _tx.Put(web);
        _tx.Put(task);

        Assert.Equal(
            ("crash loop", "crash loop", "crash loop"),
            (
                TaskItemMapper.ToItem(_tx.State, task).State,
                ServiceItemMapper.ToItem(_tx.State, web).State,
                StackItemMapper.ToItem(_tx.State, stack).State
            )
        );
    }

    [Fact]
    public void A_task_that_waits_for_its_restart_says_when()
    {
        var web = _samples.Service("web");
        var task = _samples.Task(web, 1, state: TaskState.Pending) with
        {
            NotBefore = new DateTimeOffset(2030, 1, 1, 12, 30, 5, TimeSpan.Zero),
            Observed = new ObservedTaskStatus(TaskState.Pending, default, TaskStatusMessages.NoNodeYet),
        };
        _tx.Put(web);
        _tx.Put(task);

        Assert.Equal("Restarts at 12:30:05 UTC.", TaskItemMapper.ToItem(_tx.State, task).Observed.Message);
        Assert.Equal("shop_web.1: Restarts at 12:30:05 UTC.", ServiceItemMapper.ToItem(_tx.State, web).Blocked);
    }

    [Fact]
    public void A_schedule_with_jitter_announces_no_run_for_a_time_before_it_was_deployed()
    {
        var noon = new DateTimeOffset(2026, 1, 1, 12, 0, 0, TimeSpan.Zero);
        var cron = new CronPolicy("0 0 * * *") { Jitter = TimeSpan.FromHours(23) };
        Assert.All(Enumerable.Range(1, 10), i =>
        {
            var job = _samples.Service($"job{i}");
            job = job with
            {
                FileSpec = job.FileSpec with { Cron = cron },
                CronStart = new ObservedCronSchedule(cron.Schedule, null, noon),
            };

            Assert.InRange(
                JobItemMapper.ToItem(_tx.State, job, noon).NextRun!.Value,
                noon.AddHours(12),
                noon.AddHours(35)
            );
        });
    }

    [Fact]
    public void A_lost_task_is_not_counted_beside_its_successor()
    {
        var web = _samples.Service("web");
        _tx.Put(web);
        _tx.Put(_samples.Task(web, 1, state: TaskState.Running) with { LostAt = SampleObjects.Time });
        _tx.Put(_samples.Task(web, 1, state: TaskState.Running));

        var item = ServiceItemMapper.ToItem(_tx.State, web);

        Assert.Equal((1, 1, 1), (item.Wanted, item.Running, item.InService));
    }

    [Fact]
    public void Two_tasks_of_one_slot_do_not_stand_in_for_another_slot()
    {
        var web = _samples.Service("web");
        web = web with { FileSpec = web.FileSpec with { Replicas = 2 } };
        _tx.Put(web);
        _tx.Put(_samples.Task(web, 1, state: TaskState.Running));
        _tx.Put(_samples.Task(web, 1, state: TaskState.Running));

        var item = ServiceItemMapper.ToItem(_tx.State, web);

        Assert.Equal(("degraded", 2, 1), (item.State, item.Wanted, item.InService));
    }

    [Fact]
    public void A_service_with_zero_replicas_is_not_a_finished_job()
    {
        var web = _samples.Service("web");
        web = web with { FileSpec = web.FileSpec with { Replicas = 0 } };
        _tx.Put(web);

        Assert.Equal("running", ServiceItemMapper.ToItem(_tx.State, web).State);
    }
}
