using System.Text.Json.Nodes;
using Gantry.Cli.Output;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Tasks;

/// <summary>Services, tasks and networks without a compose file, on a real engine.</summary>
public sealed class StandaloneTests
{
    // What a process can see of its container. Swarm and Gantry use different fields of the engine for the same effect.
    private const string Probe = """
        tr '\0' ' ' < /proc/1/cmdline | sed 's/^[^ ]*docker-init/init/'; id; pwd; env | grep ^T_ | sort; hostname | grep fixed
        grep CapBnd /proc/self/status; grep "open files" /proc/1/limits; cat /proc/sys/net/core/somaxconn; grep legacy /etc/hosts
        grep -o 'example.test\|timeout:7' /etc/resolv.conf | sort; cd /sys/fs/cgroup
        cat memory/memory.limit_in_bytes cpu/cpu.cfs_quota_us pids/pids.max memory.max cpu.max pids.max 2>/dev/null
        awk '$2 == "/" || $2 ~ "^/t_" { print $2, $3, substr($4, 1, 2) }' /proc/mounts | sort; df -k /t_tmp 2>/dev/null | tail -1
        for f in /run/secrets/* /t-*; do [ -f $f ] && stat -c '%n %a %u %g' $f && cat $f; done; true
        """;

    /// <summary>The kinds of example in the reference of <c>docker service create</c>.</summary>
    private static readonly string[] Examples =
    [
        "-e T_A=1 --env T_B='$x y' --env-file vars --hostname fixed -u 7:8 --group 9 -w /tmp --label a=b --container-label c=d",
        "--secret pw --secret source=key,target=other,uid=3,gid=4,mode=0400 --config source=conf,target=/t-conf,mode=0440",
        "--mount type=volume,source=$volume,destination=/t_v,volume-label=a=b --mount dst=/t_anon --mount type=bind,src=/etc,dst=/t_etc,ro "
            + "--mount type=tmpfs,dst=/t_tmp,tmpfs-size=2m,tmpfs-mode=1770 --read-only",
        "--limit-cpu 0.5 --limit-memory 64m --limit-pids 50 --reserve-memory 32m --ulimit nofile=1000:2000 --cap-drop ALL "
            + "--cap-add CHOWN --sysctl net.core.somaxconn=77 --init --entrypoint env",
        "--host legacy:192.0.2.7 --dns-search example.test --dns-option timeout:7 --mode global --constraint node.platform.os==linux "
            + "--update-delay 1s --update-parallelism 2 --restart-condition on-failure --health-cmd true --health-interval 1s",
    ];

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_guide_works_and_updates_keep_data_and_replicas()
    {
        await using var cluster = await ManagerCluster.CreateInLabAsync(size: 2, Ct);
        await cluster.StartAsync();
        var node = cluster.Nodes[0];

        await RunGuideAsync("Create a service");
        var db = await cluster.ListContainersAsync("db");
        await RunGuideAsync("Route requests to a service");
        Assert.Equal(db, await cluster.ListContainersAsync("db"));
        await WaitForAnswerAsync(cluster, node, "db.example.com/files/index.html", "200");
        await WaitForAnswerAsync(cluster, node, "db.example.com/index.html", "404");
        Assert.Contains("db-data", await RunGuideAsync("Find objects by label"), StringComparison.Ordinal);

        await RunAsync("gantry cluster update --type-add tiny=0.1,16m; gantry service update --type tiny app");
        Assert.Equal(
            $"{16 << 20}",
            await RunAsync(
                "gantry exec app sh -c 'cd /sys/fs/cgroup; cat memory.max memory/memory.limit_in_bytes 2>/dev/null; true'"
            )
        );
        await RunAsync("gantry service scale app=3");
        await RunGuideAsync("Change a service");
        Assert.Equal("live", await RunAsync("gantry exec app sh -c 'echo $MODE'"));
        var app = await cluster.ListContainersAsync("app");
        Assert.Equal(3, app.Count);

        // The failed command is rolled back, and must not return with the next update.
        (await node.Admin.RunAsync(Ct, "service", "update", "--args", "false", "app")).Expect(
            ExitCode.DeploymentFailed
        );
        await RunAsync(
            "gantry service update --update-parallelism 3 --publish-add 8099:80 app; gantry service update --publish-rm 80 app"
        );
        app = await cluster.ListContainersAsync("app");
        await RunGuideAsync("Move to a compose file");
        Assert.Equal(app, await cluster.ListContainersAsync("app"));
        (await node.Admin.RunAsync(Ct, "service", "update", "--label-add", "a=b", "app")).Expect(ExitCode.Usage);

        await RunAsync("gantry service update --stop-signal SIGKILL db");
        Assert.Equal("2", await RunAsync("gantry exec app wget -q -O - http://db | wc -l"));

        await File.WriteAllTextAsync(
            Path.Combine(node.Folder, "task.json"),
            Guide.ReadBlocks("api.md", "Run a task", "json")[0],
            Ct
        );
        await RunGuideAsync("Run a task");
        await RunAsync("gantry deployment watch hello");
        await RunGuideAsync("Stop and remove");
        await cluster.WaitUntilAsync(
            async () => await RunAsync("gantry stack ls -q") == "app",
            "the generated stacks are gone"
        );

        await RunAsync("gantry volume prune --yes");
        await RunAsync(
            "gantry service create --name reader --init --mount src=db-data,dst=/old busybox:1.36 sleep 600"
        );
        Assert.Equal("2", await RunAsync("gantry exec reader cat /old/index.html | wc -l"));
        (await node.Admin.RunAsync(Ct, "volume", "rm", "--yes", "db-data")).Expect(ExitCode.Error);
        await RunAsync(
            "gantry service rm --yes reader; gantry volume create unused; gantry volume rm --yes db-data unused"
        );
        Assert.Equal("", await RunAsync("gantry volume ls -q"));

        Task<string> RunAsync(string script) => cluster.RunAsync(node, script);

        Task<string> RunGuideAsync(string heading) => RunAsync(Guide.ReadScript("api.md", heading));
    }

    [Fact]
    public async Task The_socket_of_a_node_runs_tasks_there_and_answers_without_a_manager()
    {
        await using var cluster = await ManagerCluster.CreateInLabAsync(size: 2, Ct);
        await cluster.StartAsync();
        var (manager, worker) = (cluster.Nodes[0], cluster.Nodes[1]);
        Assert.Equal("403", await RunTaskAsync(worker, "there"));
        await cluster.RunAsync(manager, "gantry node label m2 gantry.local-tasks=true");

        Assert.Equal(("201", "201"), (await RunTaskAsync(manager, "here"), await RunTaskAsync(worker, "there")));

        await cluster.RunAsync(manager, "gantry deployment watch here; gantry deployment watch there");
        Assert.Equal("404", await CallAsync(worker, "/tasks/here.1 -X DELETE"));
        Assert.Equal("200", await CallAsync(manager, "/tasks/here.1 -X DELETE"));
        await cluster.RunAsync(worker, "gantry health");

        await manager.Process.KillAsync(Ct);
        await cluster.WaitUntilAsync(
            async () =>
                (await worker.Admin.RunAsync(Ct, "health")).Output.Contains("No manager", StringComparison.Ordinal),
            "the worker is unhealthy"
        );
        Assert.Equal("200", await CallAsync(worker, "/tasks"));
        var task = Assert.Single(ReadResponse(worker).AsArray());
        Assert.Equal(("there", "running"), ($"{task!["stack"]}", $"{task["state"]}"));
        Assert.Equal("200", await CallAsync(worker, "/stats"));
        Assert.Equal(1, (int)ReadResponse(worker)["tasks"]!);
        Assert.Equal("503", await RunTaskAsync(worker, "late"));

        Task<string> RunTaskAsync(ManagerNode node, string name) =>
            CallAsync(
                node,
                $$"""/tasks --json '{"name":"{{name}}","image":"busybox:1.36","command":["sleep","600"]}'"""
            );

        Task<string> CallAsync(ManagerNode node, string request) =>
            cluster.RunAsync(
                node,
                $"curl -s -o response -w '%{{http_code}}' --noproxy '*' --unix-socket worker.sock http://node{request}"
            );

        static JsonNode ReadResponse(ManagerNode node) =>
            JsonNode.Parse(File.ReadAllText(Path.Combine(node.Folder, "response")))!;
    }

    [Fact]
    public async Task Caddy_starts_as_documented_and_loses_no_request_when_a_task_is_replaced()
    {
        await using var cluster = await ManagerCluster.CreateInLabAsync(size: 1, Ct);
        var node = cluster.Nodes[0];
        node.Options = [$"--export-dir={node.Folder}/export", "--dns-listen=127.0.0.1:5300"];
        await cluster.StartAsync();
        await cluster.RunAsync(
            node,
            "gantry service create --name web --init busybox:1.36 httpd -f -h /etc; gantry ingress create web.test --service web --port 80"
        );
        await WaitForHostAsync();
        var enter = string.Join(' ', node.Machine.Network.Enter);
        await cluster.RunAsync(node, $"gantry node update {node.Name} --label-add gantry.ingress=false");
        await WaitForAnswerAsync(cluster, node, "web.test/hostname", "000");

        // The lab stops the processes of its machines. Without --watch, because a reload of Caddy can drop a connection.
        await cluster.RunAsync(
            node,
            $"HOME=. XDG_CONFIG_HOME=. {enter} caddy run --config export/Caddyfile >caddy.log 2>&1 &"
        );
        await WaitForAnswerAsync(cluster, node, "web.test/hostname", "200");

        var statuses = cluster.RunAsync(
            node,
            $"until [ -e done ]; do {enter} curl -s -o /dev/null -w '%{{http_code}}\\n' --noproxy '*' --connect-to ::127.0.0.1: http://web.test/hostname || true; sleep 0.05; done"
        );
        for (var i = 0; i < 3; i++)
        {
            await cluster.RunAsync(node, "gantry service update --force --update-order start-first web");
            await WaitForHostAsync();
        }

        await cluster.RunAsync(node, "touch done");
        Assert.Equal(["200"], (await statuses).Split('\n').Distinct());

        async Task WaitForHostAsync()
        {
            var address = (await node.Api.GetTasksAsync("web", all: false, Ct))
                .Single(task => task.InService)
                .Observed.Addresses[0]
                .Address;
            var file = Path.Combine(node.Folder, "export", "hosts");
            var caddyfile = Path.Combine(node.Folder, "export", "Caddyfile");
            await cluster.WaitUntilAsync(
                () =>
                    File.Exists(file)
                    && File.ReadLines(file).Skip(1).ToList() is [var line]
                    && line.StartsWith($"{address} 1.web.web.gantry.internal ", StringComparison.Ordinal),
                $"the hosts file has only {address}"
            );
            await cluster.WaitUntilAsync(
                () =>
                    File.Exists(caddyfile)
                    && File.ReadAllText(caddyfile).Contains($"reverse_proxy {address}:80 {{", StringComparison.Ordinal),
                $"the Caddyfile has only {address}"
            );
        }
    }

    [Fact]
    public async Task The_options_of_docker_service_create_give_the_same_container_as_under_Swarm()
    {
        await using var cluster = await LabCluster.StartAsync(workers: 0, Ct);
        var machine = cluster.Lab.Machines[0];
        var shell = new GantryCommand(cluster.Server.Folder)
        {
            ["GANTRY_HOST"] = $"unix://{cluster.Server.SocketPath}",
        };
        var docker = $"docker -H unix://{machine.Engine.SocketPath}";
        await RunAsync(
            $"""
            echo T_C=from-file > vars
            {docker} swarm init --advertise-addr {machine.Address}; {docker} tag busybox:1.36 localhost/busybox
            for tool in gantry '{docker}'; do for name in pw key; do echo s3cret | $tool secret create $name -; done; echo text | $tool config create conf -; done
            """
        );

        foreach (var (i, options) in Examples.Index())
        {
            var create = $"--name s{i} --no-resolve-image --stop-signal SIGKILL {options} localhost/busybox sleep 600";
            await RunAsync(
                $"volume=theirs; timeout 60 {docker} service create -d {create}; volume=ours; gantry service create --timeout 90s {create} || {{ gantry explain s{i}; false; }}"
            );
            var (swarm, gantry) = (await ProbeAsync(machine, $"^s{i}[.]"), await ProbeAsync(machine, $"^s{i}-s{i}[.]"));
            Assert.True(swarm == gantry, $"{options}\n--- Swarm\n{swarm}\n--- Gantry\n{gantry}");
        }

        async Task RunAsync(string script) => (await shell.RunScriptAsync(script, Ct)).Expect(ExitCode.Ok);
    }

    private static Task WaitForAnswerAsync(ManagerCluster cluster, ManagerNode node, string url, string status) =>
        cluster.WaitUntilAsync(
            async () =>
                await cluster.RunAsync(
                    node,
                    $"{string.Join(' ', node.Machine.Network.Enter)} curl -s -m 5 -o /dev/null -w '%{{http_code}}' --noproxy '*' --connect-to ::127.0.0.1: http://{url} || true"
                ) == status,
            $"{url} answers {status}"
        );

    private static async Task<string> ProbeAsync(LabMachine machine, string name)
    {
        var (id, _) = await Eventually.FindAsync(
            async ct =>
                await machine.Engine.RunDockerAsync(ct, "ps", "-q", "--filter", $"name={name}") is { Length: > 0 } found
                    ? found
                    : null,
            2 * Eventually.WaitTimeout,
            () => Task.FromResult($"{name} runs"),
            Ct
        );
        return await machine.Engine.RunDockerAsync(Ct, "exec", id, "sh", "-c", Probe);
    }
}
