using Gantry.SystemTests.Labs;
using Gantry.Testing;

namespace Gantry.SystemTests.LongRuns;

/// <summary>An import that fails or is interrupted leaves the old services running, and deletes no volume.</summary>
[Trait(Tier.Name, Tier.Faults)]
public sealed class ImportFaultTests
{
    // Each replica writes its name once. With the file 'picky', it fails on the addresses of Gantry's networks.
    private const string Stack = """
        version: "3.9"
        services:
          store:
            image: localhost/busybox:1
            init: true
            command: [sh, -ec, '[ -e /data/first ] || hostname >/data/first; if [ -e /shared/picky ] && grep -q ^10.128 /etc/hosts; then exit 1; fi; exec sleep 1d']
            volumes: [/data, "shared:/shared"]
            healthcheck: {test: [CMD, pidof, sleep], interval: 1s}
            deploy: {replicas: 2, endpoint_mode: dnsrr}
        volumes: {shared: }
        """;

    // Takes long to stop, as a database does.
    private const string SlowStack = """
        version: "3.9"
        services:
          db:
            image: localhost/busybox:1
            command: [sh, -c, 'trap "trap : TERM; echo stopping >>/data/log; sleep 15; echo stopped >>/data/log; exit" TERM; echo start >>/data/log; sleep 1d & wait']
            stop_grace_period: 1m
            volumes: ["data:/data"]
            deploy: {endpoint_mode: dnsrr}
        volumes: {data: }
        """;

    // The database is slow to stop, so that its node can be lost meanwhile.
    private const string SpreadStack = """
        version: "3.9"
        x-service: &service
          image: localhost/busybox:1
          init: true
          command: [sh, -ec, '[ -e /data/first ] || hostname >/data/first; exec sleep 1d']
        services:
          kv:
            <<: *service
            volumes: [/data]
            deploy: {replicas: 2, endpoint_mode: dnsrr, placement: {max_replicas_per_node: 1}}
          web:
            <<: *service
            volumes: [/data]
            deploy: {endpoint_mode: dnsrr, placement: {constraints: [node.labels.role != db]}}
          db:
            image: localhost/busybox:1
            command: [sh, -c, 'trap "touch /data/stopping; while [ -e /data/slow ]; do sleep 1; done; exit" TERM; sleep 1d & wait']
            stop_grace_period: 5m
            volumes: ["data:/data"]
            deploy: {endpoint_mode: dnsrr, placement: {constraints: [node.labels.role == db]}}
        volumes: {data: }
        """;

    private const string ReadInSwarm =
        "for id in $(docker ps -qf label=com.docker.swarm.task); do docker exec $id cat /data/first; done | sort";

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Replicas_keep_their_unnamed_volumes_through_a_failed_import_a_killed_manager_and_an_undo()
    {
        await using var lab = await ProvisioningLab.StartAsync(workers: 0);
        lab.Write("stack.yaml", Stack);
        await lab.RunAsync(
            $"docker swarm init --advertise-addr {lab.Machines[0].Address}; docker stack deploy --resolve-image never -c stack.yaml kv"
        );
        await lab.WaitAsync($"test $({ReadInSwarm} | wc -l) = 2");
        var (data, volumes) = (
            await lab.RunAsync(ReadInSwarm),
            (await lab.RunAsync("docker volume ls -q")).Split('\n')
        );

        await lab.RunAsync("docker run --rm -v kv_shared:/shared localhost/busybox:1 touch /shared/picky");
        var errors = await lab.FailAsync("gantry import swarm --node m1 --yes");

        Assert.Contains("The old services run as before", errors, StringComparison.Ordinal);
        Assert.Equal((data, ""), (await lab.RunAsync(ReadInSwarm), await lab.RunAsync("gantry stack ls -q")));
        Assert.Empty(volumes.Except((await lab.RunAsync("docker volume ls -q")).Split('\n')));

        await lab.RunAsync("docker run --rm -v kv_shared:/shared localhost/busybox:1 rm /shared/picky");
        await lab.RunAsync("rm -r imported; gantry import swarm --node m1 --yes --detach");
        await lab.WaitAsync("docker service ls | grep /0");
        await lab.Cluster.Server.KillAsync(Ct);
        await lab.Cluster.Server.StartAgainAsync(Ct);
        await lab.RunAsync("gantry operation logs --follow $(gantry operation ls -q | sed -n 3p)");

        Assert.Equal(
            data,
            await lab.RunAsync("for slot in 1 2; do gantry exec kv_store.$slot cat /data/first; done | sort")
        );
        const string Undo = "gantry import swarm --node m1 --undo --yes";
        await lab.WaitAsync(Undo);
        Assert.Equal(data, await lab.RunAsync(ReadInSwarm));

        await lab.RunAsync("rm -r imported; gantry import swarm --node m1 --yes; gantry stack rm kv --yes");
        await lab.WaitAsync("docker container prune -f; docker volume rm kv_shared");
        Assert.Contains("Volume kv_shared was deleted", await lab.FailAsync(Undo), StringComparison.Ordinal);
        await lab.RunAsync($"docker volume create kv_shared; {Undo}");
        Assert.Equal(data, await lab.RunAsync(ReadInSwarm));
    }

    [Fact]
    public async Task Services_return_to_their_data_and_only_those_with_data_on_a_lost_node_wait_for_it()
    {
        const string Import = "rm -rf imported; gantry import swarm app --node m1 --yes";
        const string Folder = "$(docker2 volume inspect -f '{{.Mountpoint}}' app_data)";
        const string ReadKv = "for on in docker1 docker2; do $on exec $($on ps -qf name=app_kv) cat /data/first; done";
        const string ReadWeb = "docker exec $(docker ps -qf name=app_web) cat /data/first";
        const string Replicas = "docker service ls --format '{{.Replicas}}' | cut -d' ' -f1 | xargs";
        await using var lab = await ProvisioningLab.StartAsync(workers: 1);
        lab.Write("stack.yaml", SpreadStack);
        await lab.RunAsync(
            """
            docker swarm init --advertise-addr 10.99.0.1
            docker2 swarm join --advertise-addr 10.99.0.2 --token $(docker swarm join-token -q worker) 10.99.0.1
            docker node update --label-add role=db $(docker node ls -qf role=worker)
            docker stack deploy --resolve-image never -c stack.yaml app
            """
        );
        await lab.WaitAsync($"test \"$({Replicas})\" = '1/1 2/2 1/1'; {ReadKv}; {ReadWeb}");
        var (kv, web) = (await lab.RunAsync(ReadKv), await lab.RunAsync(ReadWeb));

        await lab.RunAsync($"{Import}; gantry import swarm app --node m1 --undo --yes");

        Assert.Equal(kv, await lab.RunAsync(ReadKv));

        await lab.RunAsync($"rm {Folder}/stopping; touch {Folder}/slow; {Import} --detach");
        await lab.WaitAsync($"test -e {Folder}/stopping");
        await lab.Cluster.Workers[0].KillAsync(Ct);
        await lab.WaitAsync("gantry node ls | grep 'm2.*Down'");
        await lab.TryRunAsync("gantry operation cancel $(gantry operation ls -q | tail -n 2 | head -n 1)");

        Assert.DoesNotContain(
            "node.name",
            await lab.RunAsync("cat imported/app/compose.yaml"),
            StringComparison.Ordinal
        );
        await lab.WaitAsync($"test $({ReadWeb}) = {web}");

        await lab.RunAsync($"rm {Folder}/slow; gantry node rm m2 --force");
        var errors = await lab.FailAsync("gantry operation logs --follow $(gantry operation ls -q | tail -n 1)");

        await lab.WaitAsync($"test \"$({Replicas})\" = '0/1 1/2 1/1'");
        await lab.RunAsync(
            errors[errors.IndexOf("docker service update", StringComparison.Ordinal)..]
                .Split('\n')[0]
                .Replace("update", "update -d", StringComparison.Ordinal)
        );
        await lab.WaitAsync($"test \"$({Replicas})\" = '1/1 2/2 1/1'; {ReadKv}");
        Assert.Equal(kv, await lab.RunAsync(ReadKv));
    }

    [Fact]
    public async Task Stacks_that_share_a_network_move_together_and_a_global_service_with_its_port()
    {
        await using var lab = await ProvisioningLab.StartAsync(workers: 0);
        await lab.RunAsync(
            $"""
            docker swarm init --advertise-addr {lab.Machines[0].Address}
            docker network create -d overlay link
            create="docker service create -d --no-resolve-image --init --network link"
            $create --name front --mode global --publish 8080:80 localhost/busybox:1 httpd -f -h /etc
            $create --name back --endpoint-mode dnsrr localhost/busybox:1 httpd -f -h /etc
            """
        );
        await lab.WaitAsync("test $(docker service ls | grep -c 1/1) = 2");

        Assert.Contains(
            "back front",
            await lab.FailAsync("gantry import swarm front --node m1 --yes"),
            StringComparison.Ordinal
        );
        await lab.RunAsync("gantry import swarm front back --node m1 --yes");

        await lab.WaitAsync(
            "curl -fsm 5 http://127.0.0.1:8080/hostname; gantry exec front timeout 5 wget -qO- http://back/hostname"
        );
        await lab.RunAsync("gantry import swarm --node m1 --undo --yes");
        Assert.Equal(
            "1/1 1/1 *:8080->80/tcp",
            await lab.RunAsync("docker service ls --format '{{.Replicas}} {{.Ports}}' | xargs")
        );
        Assert.Matches(
            "(?s)requested the import.*handed back",
            await lab.RunAsync("gantry events --filter type=import")
        );
    }

    [Fact]
    public async Task A_cancelled_import_starts_the_Swarm_service_only_after_its_old_task_has_stopped()
    {
        await using var lab = await ProvisioningLab.StartAsync(workers: 0);
        lab.Write("stack.yaml", SlowStack);
        await lab.RunAsync(
            $"docker swarm init --advertise-addr {lab.Machines[0].Address}; docker stack deploy --resolve-image never -c stack.yaml slow"
        );

        Assert.Equal("start stopping stopped start", await CancelWhileStoppingAsync(lab, "swarm"));
    }

    [Fact]
    public async Task A_Compose_project_survives_a_cancelled_import_and_never_starts_with_other_data()
    {
        await ProvisioningLab.SkipUnlessInstalledAsync("docker-compose-5.5.1");
        await using var lab = await ProvisioningLab.StartAsync(workers: 0);
        lab.Write("stack.yaml", SlowStack);
        lab.Write(
            "cache.yaml",
            "services: {cache: {image: 'localhost/busybox:1', init: true, command: [sh, -c, 'touch /data/key; exec sleep 1d'], volumes: [/data]}}"
        );
        await lab.RunAsync("docker-compose-5.5.1 -p slow -f stack.yaml up -d");
        Assert.Equal("start stopping stopped start", await CancelWhileStoppingAsync(lab, "compose"));

        const string Import = "rm -rf imported; gantry import compose kv --node m1 --yes";
        const string Target = "$(docker volume ls -qf name=kv_cache)";
        await lab.RunAsync(
            $"docker-compose-5.5.1 -p kv -f cache.yaml up -d; {Import}; gantry import compose kv --node m1 --undo --yes"
        );
        var running = await lab.RunAsync("docker inspect -f '{{.State.StartedAt}}' kv-cache-1");
        await lab.RunAsync($"docker run --rm -v {Target}:/data localhost/busybox:1 touch /data/outdated");
        Assert.Contains("Two volumes have files", await lab.FailAsync(Import), StringComparison.Ordinal);
        Assert.Equal(
            running,
            await lab.RunAsync("docker inspect -f '{{if .State.Running}}{{.State.StartedAt}}{{end}}' kv-cache-1")
        );

        await lab.RunAsync(
            $"docker run --rm -v {Target}:/data localhost/busybox:1 rm /data/outdated; {Import}; gantry stack rm kv --yes"
        );
        await lab.WaitAsync($"docker volume rm {Target}");
        Assert.Contains(
            "was deleted",
            await lab.FailAsync("gantry import compose kv --node m1 --undo --yes"),
            StringComparison.Ordinal
        );
    }

    /// <returns>What the containers of <see cref="SlowStack"/> have logged, in order.</returns>
    private static async Task<string> CancelWhileStoppingAsync(ProvisioningLab lab, string source)
    {
        const string Log = "xargs <$(docker volume inspect -f '{{.Mountpoint}}' slow_data)/log";
        await lab.WaitAsync($"{Log} | grep start");
        await lab.WaitAsync($"gantry import {source} slow --node m1 --yes --detach");
        await lab.WaitAsync($"{Log} | grep stopping");
        await lab.RunAsync("gantry operation cancel 1; gantry operation logs --follow 2");
        await lab.WaitAsync($"test $({Log} | wc -w) -ge 4");
        return await lab.RunAsync(Log);
    }
}
