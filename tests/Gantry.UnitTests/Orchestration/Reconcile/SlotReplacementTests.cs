using Gantry.Model.Tasks;
using Gantry.Orchestration.Reconcile;
using Gantry.UnitTests.Store;

namespace Gantry.UnitTests.Orchestration.Reconcile;

/// <summary>The tasks of <c>web</c> can run side by side. That of <c>db</c> has a volume, so it stops first.</summary>
public sealed class SlotReplacementTests
{
    private static readonly DateTimeOffset Now = SampleObjects.Time + TimeSpan.FromHours(1);

    private readonly SampleState _sample = new();

    [Theory]
    [InlineData("web", "none", true, "Create")]
    [InlineData("web", "failed", true, "GiveUp Failure")]
    [InlineData("web", "failed long ago", true, "Create")]
    [InlineData("web", "pending", true, "Wait Placement")]
    [InlineData("web", "unschedulable", true, "GiveUp Placement")]
    [InlineData("web", "preparing", true, "Wait Startup")]
    [InlineData("web", "ready", true, "Wait Startup")]
    [InlineData("web", "ready", false, "GiveUp Prerequisite")]
    [InlineData("web", "not listening", true, "Wait Port")]
    [InlineData("web", "just started", true, "Wait Stability")]
    [InlineData("web", "stable", true, "StopOld")]
    [InlineData("web", "stable", false, "StopOld")]
    [InlineData("db", "preparing", true, "Wait Startup")]
    [InlineData("db", "ready", false, "GiveUp Prerequisite")]
    [InlineData("db", "ready", true, "StopOld")]
    public void The_old_task_stops_only_when_the_new_one_can_take_over(
        string name,
        string next,
        bool canStart,
        string expected
    )
    {
        var old = _sample.AddTask($"{name}.1", "one");
        List<ServiceTask> tasks = next == "none" ? [old] : [old, _sample.Put(CreateNext(name, next))];
        var replacement = new SlotReplacement(_sample.State, _sample.EnsureService(name), canStart, Now);

        var step = replacement.Decide(
            new SlotTasks(1, Node: null, tasks),
            old,
            tasks.Skip(1).FirstOrDefault(task => task.IsLive)
        );

        var text = step switch
        {
            ReplacementStep.Wait wait => $"Wait {wait.Why}",
            ReplacementStep.GiveUp giveUp => $"GiveUp {giveUp.Why}",
            _ => step.GetType().Name,
        };
        Assert.Equal(expected, text);
    }

    private ServiceTask CreateNext(string name, string kind)
    {
        var task = _sample.AddTask($"{name}.1", "two") with
        {
            CreatedAt = Now - TimeSpan.FromMinutes(10),
            InServiceSince = Now - TimeSpan.FromMinutes(5),
        };
        return kind switch
        {
            "failed" => WithState(task, TaskState.Failed) with { EndedAt = Now },
            "failed long ago" => WithState(task, TaskState.Failed) with { EndedAt = Now - SlotReplacement.RetryDelay },
            "pending" => WithState(task, TaskState.Pending) with { NodeId = null },
            "unschedulable" => task with
            {
                NodeId = null,
                Observed = new(TaskState.Pending, Now) { IsUnschedulable = true },
            },
            "preparing" => WithState(task, TaskState.Preparing),
            "ready" => WithState(task, TaskState.Ready) with { Desired = DesiredTaskState.Ready },
            "not listening" => task with { Observed = task.Observed with { IsPortClosed = true } },
            "just started" => task with { InServiceSince = Now },
            _ => task,
        };
    }

    private static ServiceTask WithState(ServiceTask task, TaskState state) => task with { Observed = new(state, Now) };
}
