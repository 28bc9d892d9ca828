using System.Diagnostics;
using System.Text;
using System.Text.Json;
using Gantry.Model.Api;
using Gantry.Testing.Cli;

namespace Gantry.UnitTests.Cli.Output;

/// <summary>The real process on pipes that nobody reads any more.</summary>
public sealed class ClosedOutputTests
{
    private const string Nowhere = "unix:///nowhere/x.sock";

    [Theory]
    [InlineData("--help", 0)]
    [InlineData("ps --host unix:///nowhere/x.sock", 11)]
    [InlineData("stak", 2)]
    [InlineData("health --host unix:///nowhere/x.sock", 1)]
    public async Task A_closed_output_pipe_does_not_change_the_outcome(string line, int code)
    {
        Assert.Equal((code, ""), await RunAsync(Nowhere, "$G " + line + " >&$w", keepsError: code == 0));
        Assert.Equal((code, ""), await RunAsync(Nowhere, "$G " + line + " >&$w 2>&1", keepsError: true));
    }

    [Fact]
    public async Task Following_ends_cleanly_when_the_output_pipe_closes()
    {
        await using var server = new ScriptedServer();
        server.On("GET /v1/stacks", async (_, stream, ct) =>
        {
            var list = JsonSerializer.Serialize(
                Canned.List(Canned.Stack("shop")),
                ApiJsonContext.Default.ListResponseStackItem
            );
            await stream.WriteAsync(
                Encoding.UTF8.GetBytes(
                    $"HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\n\r\nevent: list\ndata: {list}\n\n"
                ),
                ct
            );
            await Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, ct);
        });

        Assert.Equal((0, ""), await RunAsync(server.Address, "$G stack ls --watch >&$w", keepsError: true));
        Assert.Equal((0, ""), await RunAsync(server.Address, "$G stack ls --watch >&$w 2>&1", keepsError: true));
    }

    [Fact]
    public async Task A_full_disk_is_an_error() =>
        Assert.Equal(
            (1, "error: Cannot write the output: No space left on device.\n"),
            await RunAsync(Nowhere, "$G --help >/dev/full", keepsError: true)
        );

    /// <param name="script">Of bash: <c>$G</c> is gantry, and <c>$w</c> a pipe whose reader has ended.</param>
    private static async Task<(int Code, string Error)> RunAsync(string host, string script, bool keepsError)
    {
        var start = new ProcessStartInfo("bash", ["-c", $"exec {{w}}> >(exec true); wait $!; {script}"])
        {
            RedirectStandardError = true,
            RedirectStandardOutput = true,
        };
        start.Environment["G"] = Path.Combine(AppContext.BaseDirectory, "gantry");
        start.Environment["GANTRY_HOST"] = host;
        using var process = Process.Start(start)!;
        var error = await process.StandardError.ReadToEndAsync(TestContext.Current.CancellationToken);
        await process.WaitForExitAsync(TestContext.Current.CancellationToken);
        return (process.ExitCode, keepsError ? error : "");
    }
}
