using System.Text.RegularExpressions;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Data;

/// <summary>Real databases, and a user who does only what the messages say.</summary>
[Collection(nameof(SharedCluster))]
public sealed partial class FollowedAdviceTests(SharedCluster shared) : IAsyncDisposable
{
    private const string Redis7 = "lab/redis:7";
    private const string Redis8 = "lab/redis:8";

    // The program finds the libraries of its package beside its own folder.
    private const string BuildRedis8 = $$"""
        program=$(readlink -f "$(command -v redis-server-8)")
        mkdir -p "$1/redis/bin" "$1/redis/lib"
        cp "$program" "$1/redis/bin/redis-server"
        cp $(ldd "$program" | awk '$3 ~ /bin\/\.\.\/lib/ { print $3 }') "$1/redis/lib"
        printf 'FROM {{Redis7}}\nCOPY redis /opt/redis\nENV PATH=/opt/redis/bin:$PATH\n' >"$1/Dockerfile"
        """;

    private readonly string _stack = RandomStack.CreateName("advice");

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private LabCluster Cluster => shared.Cluster;

    private LabMachine Machine => Cluster.Workers[0].Machine;

    private string Folder => Directory.CreateDirectory(Path.Combine(Cluster.ClientFolder, _stack)).FullName;

    public ValueTask DisposeAsync() => shared.RemoveStackAsync(_stack);

    [Fact]
    public async Task Redis_keeps_its_keys_when_version_8_has_a_wrong_health_check()
    {
        await LoadRedisAsync();
        (await DeployAsync(FormatRedis(Redis7, "[CMD, redis-cli, ping]"))).ExpectSuccess();
        await ExecAsync("redis-cli", "eval", "for i = 1, 1000 do redis.call('set', i, i) end", "0");

        var failed = await DeployAsync(FormatRedis(Redis8, "[CMD, redis-cli, -p, '1', ping]", deadline: "20s"));

        // The first way out is to correct the file.
        Assert.True(
            failed.Errors.Contains(
                $"runs {Redis8} again: correct the cause, and deploy that",
                StringComparison.Ordinal
            ),
            failed.Errors
        );
        (await DeployAsync(FormatRedis(Redis8, "[CMD, redis-cli, ping]"))).ExpectSuccess();
        Assert.Equal("1000", await ExecAsync("redis-cli", "dbsize"));
        Assert.Contains("redis_version:8", await ExecAsync("redis-cli", "info", "server"), StringComparison.Ordinal);

        // The second one leads back to version 7.
        await FollowAsync(failed.Errors);
        (await DeployAsync(FormatRedis(Redis7, "[CMD, redis-cli, ping]"))).ExpectSuccess();
        Assert.Equal("1000", await ExecAsync("redis-cli", "dbsize"));
        Assert.Contains("redis_version:7", await ExecAsync("redis-cli", "info", "server"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task PostgreSQL_keeps_its_rows_on_its_way_from_a_host_folder_to_a_volume()
    {
        await ShopImages.LoadAsync([ShopImages.Postgres], [Machine], Ct);
        (await DeployAsync(FormatPostgres($"/var/lib/{_stack}"))).ExpectSuccess();
        await QueryAsync("create table orders as select generate_series(1, 1000) as id");

        var refused = (await DeployAsync(FormatPostgres("data"))).Expect(1);
        await QueryAsync("insert into orders values (0)");
        await FollowAsync(refused.Errors);
        (await DeployAsync(FormatPostgres("data"))).ExpectSuccess();

        Assert.Equal("1001|500500", await QueryAsync("select count(*), sum(id) from orders"));
        (await Cluster.RunGantryAsync(Ct, "backup", "run", $"{_stack}_db")).ExpectSuccess();
    }

    [GeneratedRegex(@"'gantry (?<gantry>(?:backup|service) [^']+)'|on node \S+ `(?<shell>[^`]+)`")]
    private static partial Regex CommandRegex();

    private string FormatRedis(string image, string check, string deadline = "5m") =>
        $$"""
            services:
              db:
                image: {{image}}
                volumes: [data:/data]
                healthcheck: {test: {{check}}, interval: 1s, retries: 3}
                deploy: {placement: {constraints: [node.name == {{Machine.Name}}]} }
                x-gantry: {backup: {schedule: '@yearly', command: redis-cli save}, release: {progress_deadline: {{deadline}} } }
            volumes: {data: {} }
            """;

    private string FormatPostgres(string source) =>
        $$"""
            services:
              db:
                image: {{ShopImages.Postgres}}
                environment: {POSTGRES_PASSWORD: secret}
                volumes: ['{{source}}:/var/lib/postgresql/data']
                stop_grace_period: 1m
                healthcheck: {test: [CMD, pg_isready, -h, 127.0.0.1, -U, postgres], interval: 2s, start_period: 2m}
                deploy: {placement: {constraints: [node.name == {{Machine.Name}}]} }
            volumes: {data: {} }
            """;

    private async Task LoadRedisAsync()
    {
        Assert.SkipUnless(
            (await HostTool.TryRunAsync(Ct, "which", "redis-server-8")).ExitCode == 0,
            "Redis 8 is missing: `./dev install test` needs micromamba for it."
        );
        await ShopImages.LoadAsync([Redis7], [Machine], Ct);
        await HostTool.RunAsync(Ct, "sh", "-ec", BuildRedis8, "sh", Folder);
        await Machine.Engine.RunDockerAsync(Ct, "build", "-q", "--network", "none", "-t", Redis8, Folder);
    }

    /// <summary>Runs the commands that a message quotes, in their order.</summary>
    private async Task FollowAsync(string message)
    {
        var commands = CommandRegex().Matches(message).DistinctBy(match => match.Value).ToList();
        Assert.NotEmpty(commands);
        foreach (var command in commands)
        {
            var words = command.Groups["gantry"].Value.Split(' ');
            if (command.Groups["shell"] is { Success: true, Value: var script })
                await Machine.Network.RunAsync(
                    Ct,
                    "env",
                    $"DOCKER_HOST=unix://{Machine.Engine.SocketPath}",
                    "sh",
                    "-ec",
                    script
                );
            else
                (await Cluster.RunGantryAsync(Ct, words[0] == "backup" ? [.. words, "--yes"] : words)).ExpectSuccess();
        }
    }

    private async Task<CommandOutcome> DeployAsync(string compose)
    {
        var file = Path.Combine(Folder, "compose.yaml");
        await File.WriteAllTextAsync(file, compose, Ct);
        return await Cluster.RunGantryAsync(Ct, "deploy", _stack, "-f", file, "--yes");
    }

    private Task<string> QueryAsync(string sql) => ExecAsync("psql", "-U", "postgres", "-Atc", sql);

    private async Task<string> ExecAsync(params string[] command) =>
        (await Cluster.RunGantryAsync(Ct, ["exec", $"{_stack}_db", .. command])).ExpectSuccess().Output.Trim();
}
