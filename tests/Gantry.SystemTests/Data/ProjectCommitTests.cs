using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Microsoft.Playwright;

namespace Gantry.SystemTests.Data;

/// <summary>Flask, Redis and PostgreSQL, which all write to the folders of a repository that their stack follows.</summary>
public sealed class ProjectCommitTests
{
    private const string Compose = """
        services:
          web:
            image: shop/app:1
            user: "1000"
            working_dir: /site
            entrypoint: [gunicorn, --bind, ":8000", "main:app"]
            healthcheck: {test: "curl -fs localhost:8000", interval: 1s, retries: 30}
            volumes: ["./app:/site"]
          cache:
            image: lab/redis:7
            user: root
            command: sh -c 'chown -R redis /conf; exec gosu redis redis-server /conf/redis.conf'
            healthcheck: {test: redis-cli ping, interval: 1s, retries: 30}
            volumes: ["./redis:/conf"]
          db:
            image: lab/postgres:15
            environment: {POSTGRES_PASSWORD: test-password, PGUSER: postgres}
            healthcheck: {test: pg_isready -h localhost, interval: 1s, retries: 120}
            volumes: ["./pgdata:/var/lib/postgresql/data"]
        """;

    private const string Code = """
        import flask, os, pathlib
        from version import VERSION
        app = flask.Flask("site")
        app.add_url_rule("/", "index", lambda: f"{VERSION} {len(os.listdir('uploads')) - 1}")
        app.add_url_rule("/<name>", "upload", lambda name: str(pathlib.Path("uploads", name).write_text(name)))
        """;

    // Each commit is followed by one upload and one row.
    private const string Functions = """
        exits() { code=$1; shift; "$@" >../out 2>&1 && found=0 || found=$?; [ $found = $code ] || { cat ../out >&2; exit 1; }; }
        commit() { echo "VERSION = $1" >app/version.py; git add -A; git -c user.name=Ana -c user.email=ana@example.com commit -qm "$1"; }
        use() {
          gantry exec shop_web curl -fs localhost:8000/$1.jpg >/dev/null
          gantry exec shop_cache redis-cli config rewrite | grep -q OK
          echo $(gantry exec shop_web curl -fs localhost:8000; echo
            gantry exec shop_db psql -qtc "create table if not exists t (n int); insert into t values ($1); select count(*) from t"
            gantry exec shop_cache redis-cli config get hz | tail -1)
        }
        """;

    [Fact]
    public async Task Each_of_ten_commits_arrives_or_is_refused_by_name_and_no_upload_or_row_is_lost()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var cluster = await LabCluster.StartAsync(workers: 0, ct);
        await ShopImages.LoadAsync(ShopImages.All, cluster.Lab.Machines, ct);
        await using var ssh = await SshServer.StartAsync(cluster.ServerMachine, ct);
        var folder = $"{ssh.Home}/shop";
        var client = new GantryCommand(cluster.Server.Folder)
        {
            ["GANTRY_HOST"] = $"unix://{cluster.Server.SocketPath}",
        };
        Directory.CreateDirectory($"{folder}/app/uploads");
        await File.WriteAllTextAsync($"{folder}/compose.yaml", Compose, ct);
        await File.WriteAllTextAsync($"{folder}/app/main.py", Code, ct);
        await RunAsync(
            $"""
            git init -q; mkdir redis; echo hz 11 >redis/redis.conf; touch app/uploads/.gitkeep; printf '*.jpg\npgdata' >.gitignore; commit 1
            gantry deploy shop --git root@{cluster.ServerMachine.Address}:{folder} --git-key-file {ssh.Identity} --git-host-key '{ssh.Fingerprint}'
            gantry source pause shop; use 1
            """
        );

        // The version of the code, the numbers of uploads and of rows, and a setting of Redis.
        (string Script, string Expected)[] commits =
        [
            ("commit 2; exits 0 gantry source sync shop", "2 2 2 11"),
            (
                "mkdir app/lib; echo 'N = 3' >app/lib/n.py; commit '__import__(\"lib.n\").n.N'; exits 0 gantry source sync shop",
                "3 3 3 11"
            ),
            ("rm -r app/lib; commit 'a syntax error'; exits 4 gantry source sync shop", "3 4 4 11"),
            ("commit 5; exits 0 gantry source sync shop", "5 5 5 11"),
            (
                "echo hz 12 >redis/redis.conf; commit 6; exits 1 gantry source sync shop; grep -q ./redis/redis.conf ../out",
                "5 6 6 11"
            ),
            ("commit 7; exits 0 gantry source sync shop --replace-files redis/redis.conf", "7 7 7 12"),
            (
                "mkdir pgdata; echo 16 >pgdata/PG_VERSION; commit 8; exits 1 gantry deploy -y; exits 0 gantry deploy -y --data-files pgdata",
                "8 8 8 12"
            ),
            ("commit 9; exits 0 gantry source sync shop; exits 0 gantry stack rollback shop -y", "8 9 9 12"),
        ];
        foreach (var (index, (script, expected)) in commits.Index())
            Assert.Equal(expected, await RunAsync($"{script}; use {index + 2}"));

        await RunAsync("echo hz 13 >redis/redis.conf; commit 10");
        await using var browser = await PageBrowser.StartAsync(cluster.Lab.Switch.Neighbour, ct);
        await browser.VisitAsync(cluster.Server, ct);
        await browser.CreateUserAsync();
        await browser.OpenAsync("stacks/shop?tab=settings");
        await browser.Page.GetByRole(AriaRole.Button, new() { Name = "Deploy newest commit" }).ClickAsync();
        await browser.Page.GetByText("./redis/redis.conf is data").ClickAsync();
        await browser.Page.GetByRole(AriaRole.Button, new() { Name = "Continue" }).ClickAsync();
        await browser.OutcomeAsync("Deploy newest commit");
        Assert.Equal("10 10 10 12", await RunAsync("exits 0 gantry source sync shop; use 10"));

        async Task<string> RunAsync(string script) =>
            (await client.RunScriptAsync($"cd {folder}\n{Functions}\n{script}", ct)).ExpectSuccess().Output.Trim();
    }
}
