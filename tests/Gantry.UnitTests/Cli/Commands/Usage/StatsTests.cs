using System.Text;
using System.Text.Json;
using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Testing.Cli;

namespace Gantry.UnitTests.Cli.Commands.Usage;

public sealed class StatsTests
{
    private static readonly ServiceResourceUsage Web = new(
        Canned.Service().Id,
        "shop_web",
        3,
        new ResourceUsagePoint(Canned.Now, 1.25, 64 << 20, 1536, 10, 0, 2 << 20)
    )
    {
        CpuLastHour = [null, null, 0, 0.5, 1, 2, 1.25],
        Requests = new(Canned.Now, 12.5, 0.02, 0.008, 0.12),
    };

    private static readonly ServiceResourceUsage Idle = new(
        ServiceId.Parse("iiiiiiiiiiiiiiii"),
        "shop_idle",
        0,
        Latest: null
    );

    [Fact]
    public async Task Running_services_have_a_row_with_their_last_hour()
    {
        await using var server = Server();

        var result = await new CliRun(server).RunAsync("stats", "--no-stream");

        Assert.Equal(
            """
            SERVICE    TASKS   CPU      MEMORY   NET IO             DISK IO         REQ/S   ERRORS   P50 / P95     CPU LAST HOUR
            shop_web   3       125.0%   64MiB    1.5KiB/s / 10B/s   0B/s / 2MiB/s   12.5    2%       8ms / 120ms     ▁▃▅█▅

            """,
            result.Out
        );
        Assert.Equal((0, ""), (result.ExitCode, result.Error));
    }

    [Fact]
    public async Task A_service_that_is_named_is_shown_though_it_does_not_run_and_a_missing_one_is_an_error()
    {
        await using var server = Server()
            .Json(
                "GET /v1/services/idle",
                Canned.Service("idle") with
                {
                    Id = Idle.Id,
                },
                ApiJsonContext.Default.ServiceItem
            )
            .Problem("GET /v1/services/nosuch", 404, "not_found", "Service 'nosuch' not found.");

        var result = await new CliRun(server).RunAsync(
            "stats",
            "--no-stream",
            "idle",
            "nosuch",
            "--format",
            "{{.Service}} {{.CPU}}"
        );

        Assert.Equal("shop_idle -\n", result.Out);
        Assert.Contains("Service 'nosuch' not found.", result.Error, StringComparison.Ordinal);
        Assert.NotEqual(0, result.ExitCode);
    }

    [Fact]
    public async Task Stats_runs_until_interrupted()
    {
        using var interrupt = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        var requested = 0;
        await using var server = new ScriptedServer();
        server.On("GET /v1/usage/services", async (_, stream, ct) =>
        {
            if (++requested == 3)
            {
                await interrupt.CancelAsync();
                await Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, ct);
            }

            var json = JsonSerializer.SerializeToUtf8Bytes(
                Canned.List(Web with { Tasks = requested }),
                ApiJsonContext.Default.ListResponseServiceResourceUsage
            );
            await stream.WriteAsync(
                Encoding.ASCII.GetBytes(
                    $"HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: {json.Length}\r\n\r\n"
                ),
                ct
            );
            await stream.WriteAsync(json, ct);
        });

        var result = await new CliRun(server) { Clock = new EagerTime(TimeSpan.FromSeconds(5)) }.RunAsync(
            interrupt.Token,
            "stats",
            "--format",
            "{{.Tasks}}"
        );

        Assert.Equal((ExitCode.Interrupted, "1\n2\n"), (result.ExitCode, result.Out));
    }

    [Theory]
    [InlineData(0.1, "▁█▅ ", 0.0, 0.1, 0.06, null)]
    [InlineData(1, "▁▂", 0.01, 0.1)]
    [InlineData(1, "")]
    public void A_chart_scales_to_its_maximum_but_keeps_noise_flat(
        double least,
        string expected,
        params double?[] values
    ) => Assert.Equal(expected, Sparkline.Render(values, least));

    private static ScriptedServer Server() =>
        new ScriptedServer().Json(
            "GET /v1/usage/services",
            Canned.List(Web, Idle),
            ApiJsonContext.Default.ListResponseServiceResourceUsage
        );
}
