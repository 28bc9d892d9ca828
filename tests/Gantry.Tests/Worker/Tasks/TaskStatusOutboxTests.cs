using Gantry.Model.Ids;
using Gantry.Model.Tasks;
using Gantry.Model.Wire;
using Gantry.Worker.Tasks;

namespace Gantry.Tests.Worker.Tasks;

public sealed class TaskStatusOutboxTests
{
    private readonly TaskStatusOutbox _outbox = new();
    private readonly IdGenerator _ids = IdGenerator.CreateSeeded(3);

    [Fact]
    public void Only_the_newest_of_a_task_is_told_in_the_order_in_which_they_were_said()
    {
        var (one, two) = (_ids.CreateTaskId(), _ids.CreateTaskId());
        Put(one, "a");
        Put(two, "b");
        Put(one, "c");

        Assert.Equal(["b", "c"], Messages());
    }

    [Fact]
    public void What_was_not_acknowledged_is_told_again()
    {
        Put(_ids.CreateTaskId(), "a");

        Assert.Equal(["a"], Messages());
        Assert.Equal(["a"], Messages());
        _outbox.Acknowledge(_outbox.TakePending().Mark);
        Assert.Empty(Messages());
    }

    [Fact]
    public void What_is_said_while_a_report_is_on_its_way_outlives_its_acknowledgement()
    {
        var task = _ids.CreateTaskId();
        Put(task, "running");
        var (_, mark) = _outbox.TakePending();

        Put(task, "failed");
        _outbox.Acknowledge(mark);

        Assert.Equal(["failed"], Messages());
    }

    [Fact]
    public void An_old_acknowledgement_takes_nothing_newer()
    {
        var (one, two) = (_ids.CreateTaskId(), _ids.CreateTaskId());
        Put(one, "a");
        var (_, mark) = _outbox.TakePending();
        Put(two, "b");
        _outbox.TakePending();

        _outbox.Acknowledge(mark);

        Assert.Equal(["b"], Messages());
    }

    [Fact]
    public void Only_what_is_urgent_wakes_and_once_taken_it_wakes_no_more()
    {
        Put(_ids.CreateTaskId(), "progress");
        Assert.False(_outbox.WaitForUrgentReportAsync().IsCompleted);

        Put(_ids.CreateTaskId(), "running", isUrgent: true);
        Assert.True(_outbox.WaitForUrgentReportAsync().IsCompleted);
        _outbox.TakePending();

        Assert.False(_outbox.WaitForUrgentReportAsync().IsCompleted);
    }

    [Fact]
    public void What_waits_goes_on_waiting_until_it_is_acknowledged()
    {
        Assert.False(_outbox.WaitForReportAsync().IsCompleted);
        Put(_ids.CreateTaskId(), "progress");
        var (_, mark) = _outbox.TakePending();
        Assert.True(_outbox.WaitForReportAsync().IsCompleted);

        Put(_ids.CreateTaskId(), "progress");
        _outbox.Acknowledge(mark);
        Assert.True(_outbox.WaitForReportAsync().IsCompleted);

        _outbox.Acknowledge(_outbox.TakePending().Mark);
        Assert.False(_outbox.WaitForReportAsync().IsCompleted);
    }

    private void Put(TaskId task, string message, bool isUrgent = false) =>
        _outbox.Put(
            new ReportedTaskStatus(task, new ObservedTaskStatus(TaskState.Running, DateTimeOffset.UnixEpoch, message)),
            isUrgent
        );

    private IEnumerable<string> Messages() => _outbox.TakePending().Reports.Select(r => r.Observed.Message);
}
