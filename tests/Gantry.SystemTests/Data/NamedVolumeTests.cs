using System.Text.Json;
using Gantry.Client.Routes;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Data;

/// <summary>Tests which volumes are removed and which are kept, through the command line.</summary>
public sealed class NamedVolumeTests(SharedServer shared) : IClassFixture<SharedServer>
{
    // The mark is written by the first container that finds none.
    private const string Marks = "test -e /data/mark || cat /proc/sys/kernel/random/uuid >/data/mark; exec sleep 3600";

    private readonly ServerProcess _server = shared.Process;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Volume_data_outlives_its_container_and_stack_and_is_removed_on_request()
    {
        var stack = RandomStack.CreateName("kept");
        await _server.Api.DeployAsync(stack, Marking(), Ct);
        var (first, mark) = await MarkAsync(stack);
        Assert.Contains($"dev.gantry.stack:{stack}", await FindLabelsAsync($"{stack}_data"), StringComparison.Ordinal);

        await RunGantryAsync("service", "update", "--force", "--detach", $"{stack}_main");
        var (second, markAfterUpdate) = await MarkAsync(stack, otherThan: first);
        await RunGantryAsync("stack", "rm", stack, "--yes");
        await ListsAsync(
            stack,
            volume => volume.Contains("\"kept\":true", StringComparison.Ordinal),
            "its volume is listed as kept"
        );
        Assert.Empty((await _server.Api.DeployAsync(stack, Marking(), Ct)).Warnings);
        var (_, markAfterRemoval) = await MarkAsync(stack, otherThan: second);

        Assert.Equal((mark, mark), (markAfterUpdate, markAfterRemoval));

        await RunGantryAsync("stack", "rm", stack, "--volumes", "--yes");

        Assert.Null(await FindLabelsAsync($"{stack}_data"));
        await ListsAsync(stack, volume => volume.Length == 0, "its volume is listed no more");
    }

    /// <returns>Returns the API's entry for the stack's volume, or an empty string if it is not listed.</returns>
    private async Task<string> VolumesAsync(string stack)
    {
        using var list = JsonDocument.Parse(await _server.Api.GetTextAsync(VolumeApi.List, Ct));
        return string.Concat(
            list.RootElement.GetProperty("items")
                .EnumerateArray()
                .Where(v => v.GetProperty("name").GetString() == $"{stack}_data")
        );
    }

    // Polls, because a heartbeat in flight may predate the stack's removal.
    private Task<TimeSpan> ListsAsync(string stack, Func<string, bool> claim, string message) =>
        _server.WaitUntilAsync(async _ => claim(await VolumesAsync(stack)), Eventually.WaitTimeout, message, Ct);

    private static string Marking() =>
        Composes.Shell(Marks, "stop_signal: SIGKILL", "volumes: [data:/data]") + "\nvolumes:\n  data:\n";

    private async Task<string> RunGantryAsync(params string[] words) =>
        (
            await new GantryCommand(_server.Folder) { ["GANTRY_HOST"] = $"unix://{_server.SocketPath}" }.RunAsync(
                Ct,
                words
            )
        )
            .ExpectSuccess()
            .Output;

    /// <returns>The container of the stack, and what it finds in its volume.</returns>
    private async Task<(string Container, string Mark)> MarkAsync(string stack, string? otherThan = null)
    {
        var (container, _) = await Eventually.FindAsync(
            async token =>
                await _server.Cluster.GetRunningAsync(stack, token) is [var only] && only.Id != otherThan ? only : null,
            Eventually.WaitTimeout,
            () => _server.FormatDiagnosticsAsync($"one new container of {stack} runs"),
            Ct
        );
        var mark = await HostTool.RunAsync(
            Ct,
            "docker",
            "exec",
            container.Id,
            "sh",
            "-c",
            "until test -s /data/mark; do sleep 0.1; done; cat /data/mark"
        );
        return (container.Id, mark);
    }

    /// <returns>Null if the volume does not exist.</returns>
    private static async Task<string?> FindLabelsAsync(string name)
    {
        var (exitCode, output, _) = await HostTool.TryRunAsync(
            Ct,
            "docker",
            "volume",
            "inspect",
            "-f",
            "{{.Labels}}",
            name
        );
        return exitCode == 0 ? output : null;
    }
}
