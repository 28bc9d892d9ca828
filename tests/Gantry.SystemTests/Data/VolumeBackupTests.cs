using Gantry.Cli.Output;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Data;

/// <summary>Backup and restore with the command line, on a real engine.</summary>
public sealed class VolumeBackupTests(SharedServer shared) : IClassFixture<SharedServer>
{
    private const string Files = """
        cd /data && mkdir -p sub/empty && echo one >sub/a && ln sub/a sub/hard && ln -s a sub/soft && ln -s /nowhere broken &&
        echo x >run && chmod 4750 run && touch .hidden 'with space' && chown -R 999:70 sub && chmod 700 . && chown 70:70 . &&
        touch -h -d '2001-02-03 04:05:06' sub/empty sub/a sub/soft run .hidden 'with space' broken && touch -d '2002-02-03 04:05:06' sub .
        """;

    private const string Listing =
        "cd /data && find . | sort | while read -r f; do stat -c '%n %F %a %u:%g %h %Y' \"$f\"; readlink \"$f\" || true; done; cat sub/a sub/hard run 2>/dev/null || true";

    private readonly ServerProcess _server = shared.Process;
    private readonly string _volume = $"{RandomStack.CreateName("copy")}_data";

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_restored_volume_has_the_names_owners_modes_times_and_links_of_the_backup_and_nothing_else()
    {
        await WithVolumeAsync(async () =>
        {
            await ShellAsync(Files);
            var before = await ShellAsync(Listing);

            await RunGantryAsync(0, "volume", "backup", _volume);
            await ShellAsync(
                "cd /data && rm -r sub run && echo more >new && mkdir other && touch other/file && chmod 777 ."
            );
            await RunGantryAsync(0, "volume", "restore", _volume, "--yes");

            Assert.Equal(before, await ShellAsync(Listing));
        });
    }

    [Fact]
    public async Task A_backup_goes_through_a_pipe_or_a_link_and_replaces_neither()
    {
        await WithVolumeAsync(async () =>
        {
            var (pipe, link, file) = (GetPath("pipe"), GetPath("link"), GetPath("file"));
            await HostTool.RunAsync(Ct, "mkfifo", pipe);
            await File.WriteAllTextAsync(file, "an earlier backup", Ct);
            File.CreateSymbolicLink(link, file);

            await RunGantryAsync(0, "volume", "backup", _volume, link);
            Assert.Equal(file, new FileInfo(link).LinkTarget);
            await Task.WhenAll(
                RunGantryAsync(0, "volume", "backup", _volume, pipe),
                HostTool.RunAsync(Ct, "cp", pipe, file)
            );
            await Task.WhenAll(
                RunGantryAsync(0, "volume", "restore", _volume, pipe, "--yes"),
                HostTool.RunAsync(Ct, "cp", file, pipe)
            );

            await HostTool.RunAsync(Ct, "test", "-p", pipe);
            await RunGantryAsync(1, "volume", "backup", _volume, _server.Folder);
            var full = await RunAsync("volume", "backup", _volume, "/dev/full");
            Assert.Contains("No space left", full.Errors, StringComparison.Ordinal);
        });

        string GetPath(string name) => Path.Combine(_server.Folder, $"{_volume}.{name}");
    }

    [Fact]
    public async Task An_empty_volume_is_restored_as_empty()
    {
        await WithVolumeAsync(async () =>
        {
            await RunGantryAsync(0, "volume", "backup", _volume);
            await ShellAsync("mkdir /data/sub && echo more >/data/sub/new");

            await RunGantryAsync(0, "volume", "restore", _volume, "--yes");

            Assert.Equal("", await ShellAsync("ls -A /data"));
        });
    }

    [Fact]
    public async Task A_damaged_backup_is_refused_and_changes_nothing_and_so_is_a_volume_in_use()
    {
        await WithVolumeAsync(async () =>
        {
            await ShellAsync(Files);
            await RunGantryAsync(0, "volume", "backup", _volume, "good.tar");
            var bytes = await File.ReadAllBytesAsync(Path.Combine(_server.Folder, "good.tar"), Ct);
            await File.WriteAllBytesAsync(Path.Combine(_server.Folder, "cut.tar"), bytes[..^1000], Ct);
            bytes[700] ^= 1;
            await File.WriteAllBytesAsync(Path.Combine(_server.Folder, "damaged.tar"), bytes, Ct);
            await ShellAsync("echo more >/data/new");
            var before = await ShellAsync(Listing);

            await RunGantryAsync(1, "volume", "restore", _volume, "cut.tar", "--yes");
            await RunGantryAsync(1, "volume", "restore", _volume, "damaged.tar", "--yes");
            var user = await HostTool.RunAsync(
                Ct,
                "docker",
                "run",
                "-d",
                "--network",
                "none",
                "-v",
                $"{_volume}:/data",
                LocalEngine.Busybox,
                "sleep",
                "3600"
            );
            await RunGantryAsync(1, "volume", "restore", _volume, "good.tar", "--yes");
            await HostTool.RunAsync(Ct, "docker", "rm", "-f", user);

            Assert.Equal(before, await ShellAsync(Listing));
        });
    }

    [Fact]
    public async Task A_writer_is_paused_during_a_volume_backup_and_resumes_afterwards()
    {
        await WithVolumeAsync(async () =>
        {
            var user = await HostTool.RunAsync(
                Ct,
                "docker",
                "run",
                "-d",
                "--network",
                "none",
                "-v",
                $"{_volume}:/data",
                LocalEngine.Busybox,
                "sh",
                "-c",
                "while true; do date +%s >/data/now; sleep 0.1; done"
            );

            await RunGantryAsync(0, "volume", "backup", _volume, "--pause");

            Assert.Equal(
                "pause\nunpause",
                await HostTool.RunAsync(
                    Ct,
                    "docker",
                    "events",
                    "--since",
                    "1m",
                    "--until",
                    "-1s",
                    "--filter",
                    $"container={user}",
                    "--filter",
                    "event=pause",
                    "--filter",
                    "event=unpause",
                    "--format",
                    "{{.Action}}"
                )
            );
            var before = await ShellAsync("cat /data/now");

            await _server.WaitUntilAsync(
                async _ => await ShellAsync("cat /data/now") != before,
                Eventually.WaitTimeout,
                "the writer runs on",
                Ct
            );
            await HostTool.RunAsync(Ct, "docker", "rm", "-f", user);
        });
    }

    [Fact]
    public async Task A_backup_in_S3_storage_of_more_than_one_part_is_restored_and_a_damaged_one_is_refused()
    {
        using var storage = await S3Server.StartAsync(Ct);
        const string Object = $"s3://{S3Server.Bucket}/of today/data.tar";
        await WithVolumeAsync(async () =>
        {
            // Parts have 64 MB.
            await ShellAsync("head -c 70000000 /dev/urandom >/data/large && echo one >/data/small");
            var before = await ShellAsync("md5sum /data/*");

            (await StoreAsync("volume", "backup", _volume, Object)).ExpectSuccess();
            await ShellAsync("rm /data/large && echo two >/data/small");
            (await StoreAsync("volume", "restore", _volume, Object, "--yes")).ExpectSuccess();
            Assert.Equal(before, await ShellAsync("md5sum /data/*"));

            await using (var file = File.OpenWrite(storage.GetFile("of today/data.tar")))
            {
                file.Position = 1_000_000;
                await file.WriteAsync("damage"u8.ToArray(), Ct);
            }

            (await StoreAsync("volume", "restore", _volume, Object, "--yes")).Expect(ExitCode.Error);
            Assert.Equal(before, await ShellAsync("md5sum /data/*"));
            Assert.Contains(
                "NoSuchKey",
                (await StoreAsync("volume", "restore", _volume, $"{Object}.gz", "--yes")).Expect(ExitCode.Error).Errors,
                StringComparison.Ordinal
            );
        });

        Task<CommandOutcome> StoreAsync(params string[] words) => RunAsync(storage.Variables, words);
    }

    private async Task WithVolumeAsync(Func<Task> test)
    {
        await HostTool.RunAsync(Ct, "docker", "volume", "create", _volume);
        try
        {
            // The worker reports its volumes with the next heartbeat.
            await _server.WaitUntilAsync(
                async _ => (await RunAsync("volume", "backup", _volume, "first.tar")).ExitCode == 0,
                Eventually.WaitTimeout,
                "the volume is known",
                Ct
            );
            await test();
        }
        finally
        {
            await HostTool.TryRunAsync(CancellationToken.None, "docker", "volume", "rm", "-f", _volume);
        }
    }

    private Task<string> ShellAsync(string script) =>
        HostTool.RunAsync(
            Ct,
            "docker",
            "run",
            "--rm",
            "--network",
            "none",
            "-v",
            $"{_volume}:/data",
            LocalEngine.Busybox,
            "sh",
            "-c",
            script
        );

    private async Task RunGantryAsync(int exitCode, params string[] words) => (await RunAsync(words)).Expect(exitCode);

    private Task<CommandOutcome> RunAsync(params string[] words) => RunAsync(new Dictionary<string, string>(), words);

    private Task<CommandOutcome> RunAsync(IReadOnlyDictionary<string, string> variables, string[] words)
    {
        var command = new GantryCommand(_server.Folder) { ["GANTRY_HOST"] = $"unix://{_server.SocketPath}" };
        foreach (var (name, value) in variables)
            command[name] = value;
        return command.RunAsync(Ct, words);
    }
}
