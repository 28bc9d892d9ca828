using System.Text.Json;
using Gantry.Client.Routes;
using Gantry.ClusterTests.Testing;
using Gantry.DockerTests.Testing;

namespace Gantry.ClusterTests.Operations;

/// <summary>Tests which volumes are removed and which are kept, through the command line.</summary>
[Trait(Area.Name, Area.Data)]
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
        Assert.Contains(
            $"dev.gantry.stack:{stack}",
            await IdentityAsync("volume", $"{stack}_data"),
            StringComparison.Ordinal
        );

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

        Assert.Null(await IdentityAsync("volume", $"{stack}_data"));
        await ListsAsync(stack, volume => volume.Length == 0, "its volume is listed no more");
    }

    [Fact]
    public async Task Volumes_can_be_removed_or_pruned_once_no_stack_or_container_uses_them()
    {
        var stack = RandomStack.CreateName("rest");
        var (data, cache) = ($"{stack}_data", $"{stack}_cache");
        await _server.DeployAndWaitAsync(
            stack,
            Composes.Shell("exec sleep 3600", "stop_signal: SIGKILL", "volumes: [data:/data, cache:/cache]")
                + "\nvolumes: {data: {}, cache: {}}",
            Ct
        );

        await RunGantryAsync(1, "volume", "rm", data, "--yes");
        await RunGantryAsync("volume", "prune", "--yes");
        Assert.Equal((true, true), await ExistAsync());

        await RunGantryAsync("stack", "rm", stack, "--yes");
        await ListsAsync(
            stack,
            volume => volume.Contains("\"kept\":true", StringComparison.Ordinal),
            "its volumes are listed as kept"
        );
        await RunGantryAsync("volume", "rm", data, "--yes");
        Assert.Equal((false, true), await ExistAsync());

        var user = await HostTool.RunAsync(
            Ct,
            "docker",
            "create",
            "--network",
            "none",
            "-v",
            $"{cache}:/cache",
            "busybox:1.36"
        );
        try
        {
            await RunGantryAsync("volume", "prune", "--yes");
            Assert.Equal((false, true), await ExistAsync());
        }
        finally
        {
            await HostTool.TryRunAsync(CancellationToken.None, "docker", "rm", user);
        }

        await RunGantryAsync("volume", "prune", "--yes");
        Assert.Equal((false, false), await ExistAsync());

        async Task<(bool Data, bool Cache)> ExistAsync() =>
            (await IdentityAsync("volume", data) is not null, await IdentityAsync("volume", cache) is not null);
    }

    [Fact]
    public async Task A_foreign_volume_is_used_shown_in_the_plan_and_kept_when_volumes_are_removed()
    {
        var stack = RandomStack.CreateName("found");
        var volume = $"{stack}_data";
        await File.WriteAllTextAsync(Path.Combine(_server.Folder, $"{stack}.yaml"), Marking(), Ct);
        await HostTool.RunAsync(Ct, "docker", "volume", "create", "--label", $"theirs={stack}", volume);
        try
        {
            var created = await IdentityAsync("volume", volume);

            // The worker reports its volumes with the next heartbeat.
            var used =
                $"volume {volume}: uses the existing volume on here, which was not created by Gantry and is never removed";
            await _server.WaitUntilAsync(
                async _ =>
                    (await RunGantryAsync("plan", "-f", $"{stack}.yaml", stack)).Contains(
                        used,
                        StringComparison.Ordinal
                    ),
                Eventually.WaitTimeout,
                used,
                Ct
            );
            await RunGantryAsync("deploy", "-f", $"{stack}.yaml", "--detach", stack);
            var (_, mark) = await MarkAsync(stack);
            var stays = $"volume {volume}: exists on here and was not created by Gantry: kept with its data";
            Assert.Contains(
                stays,
                await RunGantryAsync("stack", "rm", stack, "--volumes", "--dry-run"),
                StringComparison.Ordinal
            );

            await RunGantryAsync("stack", "rm", stack, "--volumes", "--yes");

            Assert.Equal(created, await IdentityAsync("volume", volume));
            Assert.Equal(
                mark,
                await HostTool.RunAsync(
                    Ct,
                    "docker",
                    "run",
                    "--rm",
                    "--network",
                    "none",
                    "-v",
                    $"{volume}:/data",
                    "busybox:1.36",
                    "cat",
                    "/data/mark"
                )
            );
        }
        finally
        {
            await HostTool.TryRunAsync(CancellationToken.None, "docker", "volume", "rm", volume);
        }
    }

    [Fact]
    public async Task Two_stacks_share_an_external_volume_and_neither_removes_it_from_under_the_other()
    {
        var (first, second) = (RandomStack.CreateName("one"), RandomStack.CreateName("two"));
        var volume = $"{first}-shared";
        var compose = $"{Marking()}    external: true\n    name: {volume}\n";
        await HostTool.RunAsync(Ct, "docker", "volume", "create", volume);
        try
        {
            await Task.WhenAll(
                _server.DeployAndWaitAsync(first, compose, Ct),
                _server.DeployAndWaitAsync(second, compose, Ct)
            );
            var (_, mark) = await MarkAsync(first);
            var (container, seen) = await MarkAsync(second);
            Assert.Equal(mark, seen);
            var users = await RunGantryAsync("volume", "inspect", volume);
            Assert.All((string[])[first, second], stack =>
                Assert.Contains($"{stack}_main", users, StringComparison.Ordinal)
            );

            await RunGantryAsync("stack", "rm", first, "--volumes", "--yes");
            await RunGantryAsync(1, "volume", "rm", volume, "--yes");
            await RunGantryAsync("service", "restart", $"{second}_main");
            Assert.Equal(mark, (await MarkAsync(second, otherThan: container)).Mark);

            await RunGantryAsync("stack", "rm", second, "--volumes", "--yes");
            Assert.NotNull(await IdentityAsync("volume", volume));
        }
        finally
        {
            await HostTool.TryRunAsync(CancellationToken.None, "docker", "volume", "rm", volume);
        }
    }

    [Fact]
    public async Task A_foreign_network_is_refused_by_name_and_kept()
    {
        var stack = RandomStack.CreateName("lan");
        var network = $"{stack}_default";
        await HostTool.RunAsync(Ct, "docker", "network", "create", network);
        try
        {
            var created = await IdentityAsync("network", network);

            var ended = await _server.DeployAndSeeAsync(stack, Composes.Sleeper(), Ct);
            await RunGantryAsync("stack", "rm", stack, "--yes");

            Assert.Contains(
                $"'{network}': a network with this name already exists, but was not created by Gantry. Remove it, or declare it as external in the compose file",
                ended.Reason,
                StringComparison.Ordinal
            );
            Assert.Equal(created, await IdentityAsync("network", network));
        }
        finally
        {
            await HostTool.TryRunAsync(CancellationToken.None, "docker", "network", "rm", network);
        }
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

    private Task<string> RunGantryAsync(params string[] words) => RunGantryAsync(0, words);

    private async Task<string> RunGantryAsync(int exitCode, params string[] words) =>
        (
            await new GantryCommand(_server.Folder) { ["GANTRY_HOST"] = $"unix://{_server.SocketPath}" }.RunAsync(
                Ct,
                words
            )
        )
            .Expect(exitCode)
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

    /// <returns>
    /// Returns a value that distinguishes the object from another of the same name, or null if it does not exist.
    /// </returns>
    private static async Task<string?> IdentityAsync(string kind, string name)
    {
        var (exitCode, output, _) = await HostTool.TryRunAsync(
            Ct,
            "docker",
            kind,
            "inspect",
            "-f",
            kind == "volume" ? "{{.Labels}}" : "{{.Id}}",
            name
        );
        return exitCode == 0 ? output : null;
    }
}
