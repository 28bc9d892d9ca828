using System.Text;
using System.Text.Json;
using Gantry.EngineTests.Testing;
using Gantry.Model.Api;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Testing.Docker;
using Gantry.Wire;
using Gantry.Worker.ContainerLogs;
using Gantry.Worker.Session;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.EngineTests.Session;

public sealed class TaskLogStreamTests(LocalEngine local) : IAsyncDisposable
{
    private readonly RealWorker _worker = new(local.Engine);

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Every_line_is_sent_once_with_its_source_and_timestamp()
    {
        var before = TimeProvider.System.GetUtcNow();
        var task = await _worker.RunAsync("echo one; echo two; echo bad >&2; sleep 1000", Ct);
        await WroteAsync(task, 3);

        var lines = await ReadAsync(task, new TaskLogOptions());

        Assert.Equal(["one", "two"], Texts(lines, "stdout"));
        Assert.Equal(["bad"], Texts(lines, "stderr"));
        Assert.All(lines, l => Assert.Equal($"{task.Stack}_web.1", l.Task));
        Assert.All(lines, l => Assert.InRange(l.At, before, TimeProvider.System.GetUtcNow()));
    }

    [Fact]
    public async Task An_unterminated_last_line_and_lines_with_carriage_returns_are_delivered()
    {
        var task = await _worker.RunAsync("printf 'windows\\r\\n\\nlast'", Ct);
        await WroteAsync(task, 3);

        Assert.Equal(["windows", "", "last"], Texts(await ReadAsync(task, new TaskLogOptions()), "stdout"));
    }

    [Fact]
    public async Task A_line_longer_than_an_engine_frame_stays_one_line()
    {
        // 40,000 of ü: the engine cuts at 16 KiB, and so within a character.
        var task = await _worker.RunAsync("yes ü | head -n 40000 | tr -d '\\n'; echo; sleep 1000", Ct);
        await WroteAsync(task, 1);

        var line = Assert.Single(await ReadAsync(task, new TaskLogOptions()));

        Assert.Equal(new string('ü', 40_000), line.Text);
    }

    [Fact]
    public async Task Tail_returns_only_the_last_lines()
    {
        var task = await _worker.RunAsync("seq 1 10; sleep 1000", Ct);
        await WroteAsync(task, 10);

        Assert.Equal(["9", "10"], Texts(await ReadAsync(task, new TaskLogOptions(Tail: 2)), "stdout"));
    }

    [Fact]
    public async Task Follow_streams_new_output_until_the_process_exits()
    {
        var task = await _worker.RunAsync("echo first; sleep 1; echo second", Ct);

        Assert.Equal(["first", "second"], Texts(await ReadAsync(task, new TaskLogOptions(Follow: true)), "stdout"));
    }

    [Fact]
    public async Task Terminal_output_is_streamed()
    {
        var task = await _worker.RunAsync("echo one; echo two; sleep 1000", Ct, tty: true);
        await WroteAsync(task, 2);

        Assert.Equal(["one", "two"], Texts(await ReadAsync(task, new TaskLogOptions()), "stdout"));
    }

    [Fact]
    public async Task Logs_that_the_engine_does_not_store_are_not_shown_as_empty()
    {
        var task = _worker.NewTask(
            RealWorker.Shell("echo one; sleep 1000") with
            {
                Logging = new LogDriverConfig("none", new Dictionary<string, string>()),
            }
        );
        await _worker.RunAsync(task, Ct);

        var line = Assert.Single(await ReadAsync(task, new TaskLogOptions()));

        Assert.Equal((LogLine.OwnStream, LogLine.Discarded), (line.Stream, line.Kind));
        Assert.Contains("logging driver", line.Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Unavailable_logs_of_a_container_being_removed_are_not_an_error()
    {
        // The engine refuses its log from the start, and it takes its time to stop: so the moment of a removal lasts.
        var task = _worker.NewTask(
            RealWorker.Shell("sleep 1000") with
            {
                Logging = new LogDriverConfig("none", new Dictionary<string, string>()),
                StopSignal = "SIGCONT",
                StopGracePeriod = TimeSpan.FromMinutes(1),
            }
        );
        await _worker.RunAsync(task, Ct);

        _worker.Tasks.Find(task.Id)?.SetDesired(task with { Desired = DesiredTaskState.Remove });

        Assert.Empty(await ReadAsync(task, new TaskLogOptions()));
        Assert.NotNull(_worker.Tasks.Find(task.Id)?.Container);
    }

    public ValueTask DisposeAsync() => _worker.DisposeAsync();

    private static IEnumerable<string> Texts(IEnumerable<LogLine> lines, string stream) =>
        lines.Where(l => l.Stream == stream).Select(l => l.Text);

    private Task WroteAsync(AssignedTask task, int lines) =>
        Eventually.HoldsAsync(
            async () => (await ReadAsync(task, new TaskLogOptions())).Count >= lines,
            $"{lines} lines were written",
            Ct
        );

    private async Task<List<LogLine>> ReadAsync(AssignedTask task, TaskLogOptions options)
    {
        using var stream = new MemoryStream();
        using var kept = new KeptLogStore(
            $"/run/gantry/{task.Stack}",
            LogRetention.Default,
            TimeProvider.System,
            NullLogger.Instance
        );
        await new TaskLogStream(
            _worker.Node.Engine,
            _worker.Node.Self,
            _worker.Tasks,
            kept,
            TimeProvider.System
        ).RunAsync(new NodeCommand.ReadLogs(task.Id, options), stream, Ct);
        return
        [
            .. Encoding
                .UTF8.GetString(stream.ToArray())
                .Split('\n', StringSplitOptions.RemoveEmptyEntries)
                .Select(line => JsonSerializer.Deserialize(line, ApiJsonContext.Default.LogLine))
                .OfType<LogLine>(),
        ];
    }
}
