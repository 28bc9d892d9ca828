using Gantry.Model.Deployments;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Reconcile;
using Gantry.Orchestration.Reconcile.Rollouts;
using Gantry.Orchestration.Reconcile.Services;
using Gantry.Store;
using SampleObjects = Gantry.UnitTests.Store.SampleObjects;

namespace Gantry.UnitTests.Orchestration.Reconcile;

/// <summary>Tests history limits, and that records needed for decisions are kept.</summary>
public sealed class BoundsTests
{
    private static readonly DateTimeOffset Now = SampleObjects.Time;

    private readonly SampleObjects _samples = new();
    private readonly Transaction _tx = SampleObjects.Draft(100_000);

    [Fact]
    public void A_slot_keeps_five_dead_tasks_and_the_containers_of_the_last_two()
    {
        var service = Store(_samples.Service("web"));
        foreach (var minutes in Enumerable.Range(1, 8))
            Store(Dead(service, minutes));
        Store(_samples.Task(service, 1, state: TaskState.Running));

        TaskHistoryPruner.Apply(Context, service);

        var retained = GetRetainedTasks(service).Where(t => t.HasEnded).ToList();
        Assert.Equal([1, 2, 3, 4, 5], retained.Select(MinutesDead).Order());
        Assert.Equal([1, 2], retained.Where(t => t.Desired < DesiredTaskState.Remove).Select(MinutesDead).Order());
    }

    [Fact]
    public void A_record_stays_until_its_container_is_gone()
    {
        var service = Store(_samples.Service("web"));
        foreach (var minutes in Enumerable.Range(1, 8))
            Store(Dead(service, minutes, isContainerGone: minutes != 7));
        Store(_samples.Task(service, 1, state: TaskState.Running));

        TaskHistoryPruner.Apply(Context, service);

        Assert.Equal([1, 2, 3, 4, 5, 7], GetRetainedTasks(service).Where(t => t.HasEnded).Select(MinutesDead).Order());
    }

    [Fact]
    public void Dead_tasks_are_deleted_after_a_day()
    {
        var service = Store(_samples.Service("web"));
        Store(Dead(service, 23 * 60));
        Store(Dead(service, (24 * 60) + 1));
        Store(_samples.Task(service, 1, state: TaskState.Running));

        TaskHistoryPruner.Apply(Context, service);

        Assert.Equal([23 * 60], GetRetainedTasks(service).Where(t => t.HasEnded).Select(MinutesDead));
    }

    [Theory]
    [InlineData(TaskState.Complete, RestartCondition.OnFailure)]
    [InlineData(TaskState.Failed, RestartCondition.None)]
    internal void A_job_that_is_over_does_not_run_again_because_a_day_has_passed(
        TaskState end,
        RestartCondition condition
    )
    {
        var service = Store(Restarting(new RestartPolicy(condition)) with { UpdatedAt = default });
        var task = Store(Dead(service, 3 * 24 * 60, end));

        TaskHistoryPruner.Apply(Context, service);
        ServiceReconciler.Apply(Context, service.Id);

        var retained = Assert.Single(GetRetainedTasks(service));
        Assert.Equal((task.Id, DesiredTaskState.Remove), (retained.Id, retained.Desired));
    }

    [Fact]
    public void Tasks_removed_by_scaling_down_are_deleted_after_a_day()
    {
        var service = Store(_samples.Service("web"));
        var surplus = Store(Dead(service, (24 * 60) + 1, TaskState.Shutdown) with { Slot = 2 });

        TaskHistoryPruner.Apply(Context, service);

        Assert.Null(_tx.Find(surplus.Id));
    }

    [Fact]
    public void Tasks_within_the_restart_policy_window_are_kept_beyond_the_limit_of_five()
    {
        var service = Store(Restarting(new RestartPolicy(MaxAttempts: 8, Window: TimeSpan.FromMinutes(10))));
        foreach (var minutes in Enumerable.Range(1, 12))
            Store(Dead(service, minutes) with { RestartCount = 3 });
        Store(_samples.Task(service, 1, state: TaskState.Running));

        TaskHistoryPruner.Apply(Context, service);

        Assert.Equal(
            Enumerable.Range(1, 10),
            GetRetainedTasks(service).Where(t => t.HasEnded).Select(MinutesDead).Order()
        );
    }

    [Fact]
    public void Ten_revisions_are_kept_and_those_that_a_task_or_the_service_names()
    {
        var service = Store(_samples.Service("web") with { Revision = 2 });
        foreach (var number in Enumerable.Range(1, 14))
            _tx.Put(SampleObjects.Revision(service.Id, number));
        Store(_samples.Task(service, 1, state: TaskState.Running) with { Revision = 3 });

        TaskHistoryPruner.Apply(Context, service);

        Assert.Equal([2, 3, .. Enumerable.Range(5, 10)], _tx.State.GetRevisions(service.Id).Select(r => r.Number));
    }

    [Fact]
    public void Twenty_deployments_of_each_service_and_twenty_of_the_stack_are_kept()
    {
        var whole = Enumerable.Range(0, 25).Select(i => CreateFinishedDeployment(i, service: null)).ToList();
        var scaled = Enumerable.Range(100, 60).Select(i => CreateFinishedDeployment(i, "web")).ToList();
        foreach (var deployment in whole.Concat(scaled))
            _tx.Put(deployment);

        DeploymentProgressRecorder.Apply(Context, "shop");

        Assert.Equal(
            whole.TakeLast(20).Concat(scaled.TakeLast(20)).Select(d => d.Id),
            _tx.State.GetDeployments("shop").Select(d => d.Id)
        );
    }

    [Fact]
    public void Deployments_of_a_stack_that_is_gone_are_kept_for_two_weeks()
    {
        var ages = new[] { 13, 14, 15 };
        foreach (var days in ages)
            _tx.Put(CreateFinishedDeployment(0, service: null) with { FinishedAt = Now.AddDays(-days) });

        DeploymentProgressRecorder.Apply(Context, "shop");

        Assert.Equal(
            [14, 13],
            _tx.State.GetDeployments("shop").Select(d => (int)(Now - d.FinishedAt!.Value).TotalDays).OrderDescending()
        );
    }

    private ReconcileContext Context => new(_tx, Now, _samples.Ids, _ => []);

    private static int MinutesDead(ServiceTask task) => (int)(Now - task.EndedAt!.Value).TotalMinutes;

    private Service Restarting(RestartPolicy policy)
    {
        var service = _samples.Service("web");
        return service with { FileSpec = service.FileSpec with { Restart = policy } };
    }

    private ServiceTask Dead(
        Service service,
        int minutes,
        TaskState state = TaskState.Failed,
        bool isContainerGone = true
    )
    {
        var task = _samples.Task(service, 1, state: state, age: minutes);
        return task with
        {
            EndedAt = task.CreatedAt,
            Observed = task.Observed with { IsContainerGone = isContainerGone },
        };
    }

    private Deployment CreateFinishedDeployment(int minutes, string? service) =>
        _samples.Deployment(minutes: minutes) with
        {
            Service = service,
            State = DeploymentState.Succeeded,
        };

    private List<ServiceTask> GetRetainedTasks(Service service) => [.. _tx.State.GetTasks(service.Id)];

    private Service Store(Service service)
    {
        _tx.Put(service);
        return service;
    }

    private ServiceTask Store(ServiceTask task)
    {
        _tx.Put(task);
        return task;
    }
}
