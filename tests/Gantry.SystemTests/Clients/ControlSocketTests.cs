using Gantry.SystemTests.Testing;
using Gantry.Testing;

namespace Gantry.SystemTests.Clients;

/// <summary>Tests the control socket.</summary>
public sealed class ControlSocketTests(SharedServer shared) : IClassFixture<SharedServer>
{
    private const int ErrorExitCode = 1;
    private const int StoreRefusedExitCode = 13;

    private readonly ServerProcess _server = shared.Process;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public void Only_the_owner_and_group_can_open_the_socket() =>
        Assert.Equal(
            UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.GroupWrite,
            File.GetUnixFileMode(_server.SocketPath)
        );

    [Fact]
    public async Task A_stale_socket_is_replaced_on_restart()
    {
        await _server.KillAsync(Ct);
        Assert.True(File.Exists(_server.SocketPath));

        await _server.StartAgainAsync(Ct);

        Assert.NotNull(await _server.TryGetStatusAsync(Ct));
    }

    [Fact]
    public async Task A_second_server_on_the_same_socket_is_refused_and_the_first_keeps_running()
    {
        var data = Path.Combine(_server.Folder, "other");

        var rejected = (await RunSecondServerAsync(data, _server.SocketPath)).Expect(ErrorExitCode);

        Assert.Contains($"listens on {_server.SocketPath}", rejected.Errors, StringComparison.Ordinal);
        Assert.Contains("--socket", rejected.Errors, StringComparison.Ordinal);
        Assert.False(Directory.Exists(data));
        Assert.NotNull(await _server.TryGetStatusAsync(Ct));
    }

    [Fact]
    public async Task A_second_server_on_the_same_data_folder_is_refused_and_the_first_keeps_running()
    {
        var rejected = (
            await RunSecondServerAsync(_server.DataDirectory, Path.Combine(_server.Folder, "another"))
        ).Expect(StoreRefusedExitCode);

        Assert.Contains("is in use by another process", rejected.Errors, StringComparison.Ordinal);
        Assert.Contains("--data-dir", rejected.Errors, StringComparison.Ordinal);
        Assert.NotNull(await _server.TryGetStatusAsync(Ct));
    }

    [Fact]
    public async Task A_regular_file_at_the_socket_path_is_not_deleted()
    {
        var file = Path.Combine(_server.Folder, "notes.txt");
        await File.WriteAllTextAsync(file, "mine", Ct);

        var rejected = (await RunSecondServerAsync(Path.Combine(_server.Folder, "third"), file)).Expect(ErrorExitCode);

        Assert.Contains($"{file} exists and is not a socket", rejected.Errors, StringComparison.Ordinal);
        Assert.Equal("mine", await File.ReadAllTextAsync(file, Ct));
    }

    private Task<CommandOutcome> RunSecondServerAsync(string data, string socket) =>
        new GantryCommand(_server.Folder).RunAsync(
            Ct,
            "server",
            "--data-dir",
            data,
            "--socket",
            socket,
            "--api-listen",
            $"127.0.0.1:{Ports.FindFree()}",
            "--telemetry-listen",
            $"127.0.0.1:{Ports.FindFree()}",
            "--dns-listen",
            "off"
        );
}
