using Gantry.Manager.State.Tables;
using Gantry.Model.Ids;
using Gantry.Model.Tasks;

namespace Gantry.Tests.Manager.State;

public sealed class TaskTableTests
{
    /// <summary>Adds and removes far more tasks than exist at once, so that the table is rebuilt many times.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Each_table_version_keeps_its_own_tasks(int seed)
    {
        var random = new Random(seed);
        var samples = new SampleObjects(seed);
        var service = samples.Service("web");
        var (table, tasks) = (TaskTable.Empty, new Dictionary<RandomId, ServiceTask>());
        List<(TaskTable Table, List<ServiceTask> Tasks)> versions = [];
        for (var round = 0; round < 400; round++)
        {
            var edit = new InPlaceEditToken();
            for (var change = 0; change < 50; change++)
            {
                if (tasks.Count > 0 && random.Next(100) < tasks.Count)
                {
                    var gone = tasks.Keys.ElementAt(random.Next(tasks.Count));
                    tasks.Remove(gone);
                    table = table.Without(gone, edit);
                    continue;
                }

                var task =
                    tasks.Count > 0 && random.Next(2) == 0
                        ? tasks.Values.ElementAt(random.Next(tasks.Count)) with
                        {
                            RestartCount = round,
                        }
                        : samples.Task(service, change);
                tasks[task.Id.Value] = task;
                table = table.With(new StoredRecord<ServiceTask>(task.Id.Value, task, round), edit);
            }

            versions.Add((table, [.. tasks.OrderBy(t => t.Key).Select(t => t.Value)]));
        }

        foreach (var (version, expected) in versions)
        {
            Assert.Equal(expected, version.Values);
            Assert.All(expected, task => Assert.Same(task, version.Find(task.Id.Value)));
        }
    }

    [Fact]
    public async Task Numbers_are_assigned_once_under_concurrent_requests()
    {
        var ids = IdGenerator.CreateSeeded(1);
        var added = Enumerable.Range(0, 20_000).Select(_ => ids.CreateTaskId().Value).ToList();
        var numbers = new TaskRowNumbers();

        var specified = await Task.WhenAll(
            Enumerable.Range(0, 4).Select(_ => Task.Run(() => added.ConvertAll(numbers.FindOrAdd)))
        );

        Assert.All(specified, one => Assert.Equal(specified[0], one));
        Assert.Equal(Enumerable.Range(0, added.Count), specified[0].Order());
        Assert.Equal(specified[0], added.ConvertAll(numbers.Find));
        Assert.Equal(-1, numbers.Find(ids.CreateTaskId().Value));
    }
}
