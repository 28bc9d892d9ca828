using Gantry.Backup.Archive;
using Gantry.Backup.Storage;
using Gantry.Cli.Output;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Data;

/// <summary>Scheduled backups of one server, with PostgreSQL and S3 storage.</summary>
public sealed class ScheduledBackupTests(LocalEngine engine)
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_guide_backs_up_a_database_to_S3_drills_it_and_gets_it_back_with_and_without_Gantry()
    {
        using var s3 = await S3Server.StartAsync(Ct);
        await using var server = await ServerProcess.StartAsync(engine, Ct);
        var (admin, stack) = (server.CreateAdmin(), RandomStack.CreateName("dump"));
        foreach (var (name, value) in s3.Variables)
            admin[name] = value;
        var compose = Guide
            .ReadBlocks("backups.md", "Back up a dump", "yaml")
            .Single()
            .Replace("postgres:15", ShopImages.Postgres, StringComparison.Ordinal);
        await File.WriteAllTextAsync(Path.Combine(server.Folder, "compose.yaml"), compose, Ct);

        await RunAsync("AWS_SECRET_ACCESS_KEY=wrong gantry backup configure --s3 s3://backups", ExitCode.Error);
        await RunAsync(Guide.ReadScript("backups.md", "Set up backups"));
        await RunAsync(Guide.ReadScript("backups.md", "Make a backup by hand"));
        await RunAsync(
            $"gantry secret set db-password --generate 16; gantry deploy {stack}; gantry backup run shop_db"
        );

        // The dump of a database without tables is not empty, so only the drill can tell.
        var drill = await RunAsync("gantry backup verify shop_db", ExitCode.Error);
        Assert.Contains("relation \"public.orders\" does not exist", drill.Errors, StringComparison.Ordinal);

        await RunAsync("gantry exec shop_db psql -U postgres -c 'create table orders as select 42 as id' shop");
        await RunAsync(Guide.ReadScript("backups.md", "Back up a dump"));
        Assert.Equal(
            "42\n",
            (await RunAsync("gantry exec shop_db psql -U postgres -Atc 'table orders' restored")).Output
        );

        await RunAsync(
            Guide
                .ReadScript("backups.md", "Restore without Gantry")
                .Replace("https://s3.amazonaws.com", "$AWS_ENDPOINT_URL", StringComparison.Ordinal)
                .Replace(
                    "CLUSTER_ID/shop",
                    $"{(await server.WaitForStatusAsync(_ => true, Ct)).ClusterId}/{stack}",
                    StringComparison.Ordinal
                )
                .Replace("shop_data", "shop_db.1.dump", StringComparison.Ordinal)
        );
        Assert.Contains(
            "orders",
            await File.ReadAllTextAsync($"{server.Folder}/restored/_data/dump", Ct),
            StringComparison.Ordinal
        );

        s3.Kill();
        var listed = await RunAsync("gantry backup ls", ExitCode.Partial);
        Assert.Contains($"{stack}_db.1.dump", listed.Output, StringComparison.Ordinal);
        Assert.Contains("as they were last seen", listed.Errors, StringComparison.Ordinal);

        async Task<CommandOutcome> RunAsync(string script, int exitCode = 0) =>
            (await admin.RunScriptAsync(script.Replace("shop_", $"{stack}_", StringComparison.Ordinal), Ct)).Expect(
                exitCode
            );
    }

    [Fact]
    public async Task Each_replica_has_its_own_paused_backup_and_a_command_that_hangs_fails_at_its_timeout()
    {
        await using var server = await ServerProcess.StartAsync(engine, Ct);
        var stack = RandomStack.CreateName("slots");
        const string Sleeper = "image: busybox:1.36, command: sleep infinity, stop_signal: SIGKILL, volumes: [/d]";
        await server.DeployAndWaitAsync(
            stack,
            $$"""
            services:
              db: {{{Sleeper}}, scale: 2, x-gantry: {backup: {schedule: '@yearly', pause: true, command: cp /etc/hostname /d/owner} } }
              slow: {{{Sleeper}}, x-gantry: {backup: {schedule: '@yearly', timeout: 1s, command: sleep infinity} } }
            """,
            Ct
        );

        var owners = await server.RunScriptAsync(
            $"for id in $(gantry backup run {stack}_db); do gantry backup cat $id owner; done",
            Ct
        );
        var failed = await server.CreateAdmin().RunAsync(Ct, "backup", "run", $"{stack}_slow");

        Assert.Equal(2, owners.Split('\n').Distinct().Count());
        Assert.Equal(3, (await server.Cluster.GetRunningAsync(stack, Ct)).Count);
        Assert.Contains("timed out after 1s", failed.Expect(ExitCode.Error).Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_container_is_resumed_although_Gantry_is_killed_during_its_pause()
    {
        await using var server = await ServerProcess.StartAsync(engine, Ct);
        var stack = RandomStack.CreateName("thaw");
        await server.DeployAndWaitAsync(
            stack,
            """
            services: {db: {image: busybox:1.36, command: sleep infinity, stop_signal: SIGKILL, volumes: [data:/d]}}
            volumes: {data: {}}
            """,
            Ct
        );
        var container = Assert.Single(await server.Cluster.GetRunningAsync(stack, Ct)).Id;
        var data = await HostTool.RunAsync(Ct, "docker", "volume", "inspect", "-f", "{{.Mountpoint}}", $"{stack}_data");
        await server.TerminateAsync(Ct);
        server.StartWithFailpoint("backup.paused");

        await WaitAsync(
            async () =>
            {
                await server.CreateAdmin().RunAsync(Ct, "volume", "backup", $"{stack}_data", "--pause");
                return server.HasExited;
            },
            "the server has died in the pause"
        );
        await WaitAsync(
            async () =>
                await HostTool.RunAsync(Ct, "docker", "inspect", "-f", "{{.State.Status}}", container) == "running",
            "the container runs again"
        );

        Assert.Single(ListSnapshots());
        await server.StartAgainAsync(Ct);
        await WaitAsync(() => Task.FromResult(ListSnapshots() is []), "the local copy is deleted");

        string[] ListSnapshots() => Directory.GetDirectories(Path.GetDirectoryName(data)!, "gantry-snapshot*");

        static Task WaitAsync(Func<Task<bool>> condition, string what) =>
            Eventually.HoldsAsync(_ => condition(), Eventually.WaitTimeout, () => Task.FromResult(what), Ct);
    }

    [Fact]
    public async Task A_backup_of_a_clone_fails_each_backup_and_none_expires_until_it_is_deleted()
    {
        using var s3 = await S3Server.StartAsync(Ct);
        await using var server = await ServerProcess.StartAsync(engine, Ct);
        var admin = server.CreateAdmin();
        foreach (var (name, value) in s3.Variables)
            admin[name] = value;
        (
            await admin.RunScriptAsync("gantry backup configure --s3 s3://backups --keep 1; gantry backup run", Ct)
        ).ExpectSuccess();
        var own = Assert.Single(ListFiles());
        var foreign =
            $"{Path.GetDirectoryName(own)}/{BackupSeries.ParseTime(own)?.AddMinutes(1):yyyyMMdd'T'HHmmss'Z'}{ClusterArchive.Extension}";
        File.Copy(own, foreign);

        for (var run = 0; run < 2; run++)
        {
            var failed = (await BackUpLaterAsync()).Expect(ExitCode.Error);
            Assert.Contains($"{Path.GetFileName(foreign)}, so a restore", failed.Errors, StringComparison.Ordinal);
            Assert.Contains(own, ListFiles());
        }

        File.Delete(foreign);
        (await BackUpLaterAsync()).ExpectSuccess();
        Assert.Single(ListFiles());

        string[] ListFiles() =>
            Directory.GetFiles(s3.GetFile(""), $"*{ClusterArchive.Extension}", SearchOption.AllDirectories);

        async Task<CommandOutcome> BackUpLaterAsync()
        {
            await server.TerminateAsync(Ct);
            server.ClockAhead += TimeSpan.FromMinutes(10);
            await server.StartAgainAsync(Ct);
            return await admin.RunAsync(Ct, "backup", "run");
        }
    }

    [Fact]
    public async Task Each_rotation_of_the_CA_is_followed_by_a_backup()
    {
        await using var server = await ServerProcess.StartAsync(engine, Ct);
        DateTimeOffset? last = null;

        for (var rotation = 0; rotation < 2; rotation++)
        {
            await server.RunScriptAsync("gantry ca rotate", Ct);
            last = (await server.WaitForStatusAsync(s => s.Backups[0].LastSuccessAt != last, Ct))
                .Backups[0]
                .LastSuccessAt;
        }
    }

    [Fact]
    public async Task A_backup_is_made_by_default_and_replaced_when_the_secrets_get_a_passphrase()
    {
        await using var server = await ServerProcess.StartAsync(engine, Ct);
        await server.TerminateAsync(Ct);
        server.ClockAhead = TimeSpan.FromMinutes(61);
        await server.StartAgainAsync(Ct);
        var first = (await server.WaitForStatusAsync(s => s.Backups[0].LastSuccessAt is not null, Ct)).Backups[0];

        await server.TerminateAsync(Ct);
        server.ClockAhead += TimeSpan.FromMinutes(1);
        await File.WriteAllTextAsync(
            server.PassphraseFile = Path.Combine(server.Folder, "passphrase"),
            "correct horse",
            Ct
        );
        await server.StartAgainAsync(Ct);
        await server.WaitForStatusAsync(s => s.Backups[0].LastSuccessAt > first.LastSuccessAt, Ct);

        var only = Assert.Single((await server.RunScriptAsync("gantry backup ls -q", Ct)).Split('\n'));
        Assert.True((await ClusterArchive.FindManifestAsync(only, Ct))?.HasPassphrase);
    }
}
