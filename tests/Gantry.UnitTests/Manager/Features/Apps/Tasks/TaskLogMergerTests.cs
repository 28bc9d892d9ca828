using System.Text;
using System.Text.Json;
using Gantry.Host.Streams;
using Gantry.Manager.Features.Apps.Tasks;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Tasks;
using Gantry.Store;
using Gantry.Store.Memory;
using Gantry.Testing;
using Gantry.UnitTests.Manager.Transport;
using Gantry.Wire;
using Microsoft.Extensions.Logging.Abstractions;
using SampleObjects = Gantry.UnitTests.Store.SampleObjects;

namespace Gantry.UnitTests.Manager.Features.Apps.Tasks;

/// <summary>Tests following a task's logs while its worker is unreachable for longer than a restart takes.</summary>
public sealed class TaskLogMergerTests
{
    private readonly ManualTime _time = new();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_long_interruption_is_reported_once_and_the_output_continues_after_it()
    {
        await using var store = await StateStore.OpenAsync(
            new MemoryBackend(),
            IdGenerator.CreateSeeded(1),
            _time,
            NullLogger<StateStore>.Instance,
            Ct
        );
        var samples = new SampleObjects();
        var node = samples.Node("n1");
        var task = samples.Task(samples.Service("web"), slot: 1, node.Id, TaskState.Running);
        await store.UpdateAsync(
            tx =>
            {
                tx.Put(node);
                tx.Put(task);
            },
            Ct
        );
        var answers = new Queue<string>(["a", "a", .. Enumerable.Repeat("", 20), "b"]);
        var client = ScriptedWorker.CreateClient(store, (_, _) => Answer(answers), TimeProvider.System);
        var logs = new TaskLogMerger(store, new TaskLogReader(store, client), _time, state => [.. state.Tasks]);
        var lines = logs.ReadAsync(new TaskLogOptions(Follow: true), Ct).GetAsyncEnumerator(Ct);

        var (first, problem, next) = (await NextAsync(lines), await NextAsync(lines), await NextAsync(lines));

        await lines.DisposeAsync();
        Assert.Equal(("a", "The worker is away.", "b"), (first.Text, problem.Text, next.Text));
        Assert.InRange(problem.At - first.At, TimeSpan.FromSeconds(10), TimeSpan.MaxValue);
    }

    /// <param name="answers">One line per opened stream. An empty line means that the worker is unreachable.</param>
    private Stream Answer(Queue<string> answers)
    {
        if (!answers.TryDequeue(out var text))
            return DuplexStream.CreatePair().One;
        var line = new LogLine("web", "stdout", text == "a" ? SampleObjects.Time : _time.GetUtcNow(), text);
        return text.Length > 0
            ? new MemoryStream(
                Encoding.UTF8.GetBytes(JsonSerializer.Serialize(line, ApiJsonContext.Default.LogLine) + "\n")
            )
            : throw new WorkerConnectionException("The worker is away.");
    }

    private async Task<LogLine> NextAsync(IAsyncEnumerator<LogLine> lines)
    {
        var since = TimeProvider.System.GetTimestamp();
        for (var reading = lines.MoveNextAsync().AsTask(); !reading.IsCompleted; await Task.Yield())
        {
            Assert.True(
                TimeProvider.System.GetElapsedTime(since) < TimeSpan.FromSeconds(30),
                "There is no further line."
            );
            _time.Advance(TimeSpan.FromMilliseconds(100));
        }

        return lines.Current;
    }
}
