using Gantry.Model.Api;
using Gantry.Model.Tasks;
using Gantry.Testing.Docker;
using Gantry.Wire;
using Gantry.Worker.ContainerLogs;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Docker.Wire;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.EngineTests.Docker;

/// <summary>The engine leaves lines out, and repeats them, without an error.</summary>
public sealed class LogGapTests(LocalEngine local) : IAsyncDisposable
{
    private const string AwaitSignal = "trap 'go=1' USR1; echo 0; while [ -z $go ]; do sleep 0.05; done";

    private readonly EngineScope _scope = local.NewScope();
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gantry-logs-");

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("json-file", 5_000, true)]
    [InlineData("local", 5_000, true)]
    [InlineData("json-file", 400, false)]
    public async Task Rotation_is_named_once_it_has_deleted_lines(string driver, int count, bool isNamed)
    {
        var container = await RunAsync($"seq {count}", "20k", files: 3, driver);
        await local.Engine.Containers.WaitAsync(container.Id, Ct);

        var lines = await ReadAsync(container, new());

        Assert.Equal(isNamed ? LogLine.Discarded : "1", Summarize(lines)[0]);
        Assert.Equal($"{count}", lines[^1].Text);
        Assert.Equal(Summarize(lines), Summarize(await KeepAsync(container, LogRetention.Default)));
        Assert.DoesNotContain(LogLine.Discarded, Summarize(await ReadAsync(container, new(Since: lines[^1].At))));
    }

    [Fact]
    public async Task The_lines_behind_a_record_that_a_full_disk_has_cut_are_read_and_kept()
    {
        var container = await RunAsync("seq 200", "1m", files: 3);
        await local.Engine.Containers.WaitAsync(container.Id, Ct);
        var records = await File.ReadAllLinesAsync(container.LogPath!, Ct);
        await File.WriteAllLinesAsync(
            container.LogPath!,
            [.. records[..5], records[5][..20] + records[6], .. records[7..]],
            Ct
        );

        var lines = Summarize(await ReadAsync(container, new()));
        var kept = Summarize(await KeepAsync(container, LogRetention.Default));

        if ((await local.Engine.GetVersionAsync(Ct)).Version.StartsWith("20.10", StringComparison.Ordinal))
        {
            // It skips as much as its buffer held.
            Assert.Equal([.. Count(1, 5), .. Count(207 - lines.Count, 200), LogLine.Damaged], lines);
            Assert.Equal(lines, kept);
            return;
        }

        // The error of engine 26 overtakes some of the lines before the record, by chance.
        var followed = Summarize(await ReadAsync(container, new(Follow: true)));
        Assert.All([lines, kept, followed], read =>
            Assert.Equal([.. Count(1, 5).Take(read.IndexOf(LogLine.Damaged)), LogLine.Damaged, .. Count(8, 200)], read)
        );
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 1)]
    [InlineData(true, -1)]
    public async Task A_follower_gets_each_line_once_across_rotations(bool isSlow, int minutesLate)
    {
        var container = await RunAsync(
            $"{AwaitSignal}; for i in $(seq 0 29); do seq $((i*1000+1)) $((i*1000+1000)); sleep 0.05; done",
            "400k",
            files: 20
        );
        var (clock, lines) = (new LateClock(), new List<LogLine>());
        var reader = new EngineLogReader(local.Engine, container, "web", clock, async line =>
        {
            lines.Add(line);
            if (lines.Count > 1)
                return;
            await local.Engine.Containers.KillAsync(container.Id, "USR1", Ct);
            if (!isSlow)
                return;
            await local.Engine.Containers.WaitAsync(container.Id, Ct);
            clock.Delay = TimeSpan.FromMinutes(minutesLate);
        });

        await reader.ReadAsync(new(Follow: true), Ct);

        Assert.Equal(Count(0, 30_000), Summarize(lines));
    }

    [Fact]
    public async Task A_log_beyond_the_limit_keeps_its_start_and_its_end()
    {
        var container = await RunAsync(
            "printf 'a\\rb%070000d\\n' 0; head -c 1000000 /dev/urandom | base64; echo Traceback",
            "10m",
            files: 3
        );
        await local.Engine.Containers.WaitAsync(container.Id, Ct);

        var lines = Summarize(await KeepAsync(container, LogRetention.Default with { ServiceBytes = 1 << 20 }));

        Assert.Equal(($"a\rb{new string('0', 70_000)}", "Traceback"), (lines[0], lines[^1]));
        Assert.Single(lines, LogLine.Discarded);
    }

    public ValueTask DisposeAsync()
    {
        _folder.Delete(recursive: true);
        return _scope.DisposeAsync();
    }

    private static IEnumerable<string> Count(int from, int to) =>
        Enumerable.Range(from, to - from + 1).Select(n => $"{n}");

    private static List<string> Summarize(List<LogLine> lines) => lines.ConvertAll(line => line.Kind ?? line.Text);

    private async Task<ContainerDetails> RunAsync(string script, string size, int files, string driver = "json-file")
    {
        var body = _scope.Shell(script);
        var task = new AssignedTask(
            default,
            "shop",
            "web",
            default,
            Slot: 1,
            Revision: 1,
            "",
            "",
            new(""),
            default,
            default
        )
        {
            StackCreatedAt = DateTimeOffset.UnixEpoch,
        };
        var logging = new LogConfig(
            driver,
            new Dictionary<string, string> { ["max-size"] = size, ["max-file"] = $"{files}" }
        );
        body = body with
        {
            Labels = _scope.Labels.Concat(GantryObjectLabels.Build(_scope.Prefix, task)).ToDictionary(),
            HostConfig = (body.HostConfig ?? new()) with { LogConfig = logging },
        };
        return await local.Engine.Containers.InspectAsync(await _scope.RunAsync("log", body, Ct), Ct);
    }

    private async Task<List<LogLine>> ReadAsync(ContainerDetails container, TaskLogOptions options)
    {
        var lines = new List<LogLine>();
        var reader = new EngineLogReader(local.Engine, container, "web", TimeProvider.System, line =>
        {
            lines.Add(line);
            return ValueTask.CompletedTask;
        });
        await reader.ReadAsync(options, Ct);
        return lines;
    }

    /// <summary>Saves the log twice, as a retried removal of an orphan does, and reads what was kept.</summary>
    private async Task<List<LogLine>> KeepAsync(ContainerDetails container, LogRetention retention)
    {
        using var store = new KeptLogStore(_folder.FullName, retention, TimeProvider.System, NullLogger.Instance);
        var saver = new ContainerLogSaver(
            local.Engine,
            store,
            TimeProvider.System,
            NullLogger<ContainerLogSaver>.Instance
        );
        await saver.SaveAsync(container.Id, task: null, Ct);
        await saver.SaveAsync(container.Id, task: null, Ct);
        return [.. new KeptLogReader(store, "here", new()).Read(store.List(), Ct)];
    }

    /// <summary>Lets a reader be late without waiting, or never be late.</summary>
    private sealed class LateClock : TimeProvider
    {
        public TimeSpan Delay { get; set; }

        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Delay;
    }
}
