using Gantry.Model.Ids;
using Gantry.Model.Tasks;
using Gantry.Wire;
using Gantry.Worker.Tasks;

namespace Gantry.UnitTests.Worker.Tasks;

public sealed class TaskStatusOutboxTests
{
    private readonly TaskStatusOutbox _outbox = new();
    private readonly IdGenerator _ids = IdGenerator.CreateSeeded(3);

    [Fact]
    public void Only_the_newest_status_of_each_task_is_sent_in_queue_order()
    {
        var (one, two) = (_ids.CreateTaskId(), _ids.CreateTaskId());
        Put(one, "a");
        Put(two, "b");
        Put(one, "c");

        Assert.Equal(["b", "c"], Messages());
    }

    [Fact]
    public void An_unacknowledged_status_is_resent()
    {
        Put(_ids.CreateTaskId(), "a");

        Assert.Equal(["a"], Messages());
        Assert.Equal(["a"], Messages());
        _outbox.Acknowledge(_outbox.TakePending().Mark);
        Assert.Empty(Messages());
    }

    [Fact]
    public void A_status_queued_during_a_report_survives_the_acknowledgement_of_that_report()
    {
        var task = _ids.CreateTaskId();
        Put(task, "running");
        var (_, mark) = _outbox.TakePending();

        Put(task, "failed");
        _outbox.Acknowledge(mark);

        Assert.Equal(["failed"], Messages());
    }

    [Fact]
    public void An_old_acknowledgement_does_not_remove_a_newer_status()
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
    public void Only_an_urgent_status_wakes_the_sender_and_only_until_it_is_taken()
    {
        Put(_ids.CreateTaskId(), "progress");
        Assert.False(_outbox.WaitForUrgentReportAsync().IsCompleted);

        Put(_ids.CreateTaskId(), "running", isUrgent: true);
        Assert.True(_outbox.WaitForUrgentReportAsync().IsCompleted);
        _outbox.TakePending();

        Assert.False(_outbox.WaitForUrgentReportAsync().IsCompleted);
    }

    [Fact]
    public void A_status_stays_pending_until_it_is_acknowledged()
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
