using Gantry.Cli.Output;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing;

namespace Gantry.SimulatedTests.Data;

/// <summary>A SQLite database that is mounted as a single file.</summary>
public sealed class SqliteFileTests
{
    private const string WithLog = "SQLite format 3\0\u0010\0\u0002\u0002 rows";
    private const string WithJournal = "SQLite format 3\0\u0010\0\u0001\u0001 rows";

    [Theory]
    [InlineData("./db/app.db:/data/app.db", WithLog, false, true)]
    [InlineData("./db/app.db:/data/app.db", WithJournal, true, true)]
    [InlineData("./db/app.db:/data/app.db", WithJournal, false, false)]
    [InlineData("./db/app.db:/data/app.db", "no database, 18 B.\u0002\u0002", false, false)]
    [InlineData("./db/app.db:/data/app.db:ro", WithLog, false, false)]
    [InlineData("./db:/data", WithLog, true, false)]
    [InlineData("/srv/app.db:/data/app.db", WithLog, false, true)]
    [InlineData("/srv/app.db:/data/app.db", WithJournal, true, true)]
    [InlineData("/srv/app.db:/data/app.db", WithJournal, false, false)]
    [InlineData("/srv/app.db:/data/app.db:ro", WithLog, false, false)]
    [InlineData("/srv/app.db:/data/app.db', '/srv/app.db-wal:/data/app.db-wal", WithLog, true, false)]
    [Trait(Needs.Name, Needs.Root)]
    public async Task A_new_mount_is_refused_if_it_would_lose_a_write_ahead_log(
        string mount,
        string content,
        bool hasLogFile,
        bool isRefused
    )
    {
        await using var cluster = await TestCluster.StartAsync();
        Write(cluster, "app.db", content);
        if (hasLogFile)
            Write(cluster, "app.db-wal", "");

        var result = await cluster.DeployAsync(
            "shop",
            Compose(mount),
            exitCode: isRefused ? ExitCode.Error : ExitCode.Ok
        );

        Assert.Equal(isRefused, result.Error.Contains("--accept sqlite-file:", StringComparison.Ordinal));
        Assert.Equal(isRefused, cluster.RunningContainers() is []);
    }

    [Theory]
    [InlineData("./db/app.db")]
    [InlineData("/srv/app.db")]
    [Trait(Needs.Name, Needs.Root)]
    public async Task A_mount_that_was_accepted_is_not_refused_again(string source)
    {
        await using var cluster = await TestCluster.StartAsync();
        Write(cluster, "app.db", WithLog);
        var compose = Compose($"{source}:/data/app.db");

        await cluster.DeployAsync("shop", compose, $"--accept sqlite-file:{source}");
        await cluster.DeployAsync("shop", compose.Replace("sim:runs", "sim:v2", StringComparison.Ordinal));
        await cluster.RunAsync("stack stop shop");
        await cluster.DeployAsync("shop", compose);

        Assert.Single(cluster.RunningContainers());
    }

    private static void Write(TestCluster cluster, string name, string content)
    {
        cluster.WriteFile($"db/{name}", content);
        Directory.CreateDirectory(cluster["one"].GetPath("/srv"));
        File.WriteAllText(cluster["one"].GetPath($"/srv/{name}"), content);
    }

    private static string Compose(string mount) => $"services: {{app: {{image: 'sim:runs', volumes: ['{mount}']}}}}";
}
