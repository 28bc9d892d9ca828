using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Setup;

/// <summary>One manifest on three hosts, with nfs-ganesha, MinIO, Swarm and the K3s stand-in.</summary>
/// <remarks>Runs alone, because an API server and three kubelets take both cores.</remarks>
[Collection(nameof(Alone))]
public sealed class ManifestTests
{
    // At the mesh address of the first node.
    private const string Export = "nfs://10.128.63.129/media/hello?version=4&nfsport=4004";

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_manifest_survives_a_killed_manager_and_prune_leaves_the_hosts_as_they_were()
    {
        await ProvisioningLab.SkipUnlessInstalledAsync("minio", "/opt/kubernetes/bin/kubelet");
        await using var lab = await ProvisioningLab.StartAsync(workers: 2);
        await ShopImages.LoadAsync(["localhost/lab/minio:1"], [lab.Machines[1]], Ct);
        lab.Write(
            "own.yaml",
            "services: {own: {image: 'busybox:1.36', init: true, command: [sleep, 1d], deploy: {mode: global}}}"
        );
        await lab.RunAsync("gantry deploy -f own.yaml own");
        var (before, tasks) = (await DescribeHostsAsync(lab), await lab.RunAsync("gantry ps own -q"));
        WriteManifest(lab);

        var apply = lab.TryRunAsync("gantry apply -f infra.yaml");
        await lab.WaitAsync("gantry operation ls --filter subject=k3s/lab | grep Running");
        await lab.Cluster.Server.KillAsync(Ct);
        await lab.Cluster.Server.StartAgainAsync(Ct);
        (await apply).ExpectSuccess();

        var operations = await lab.RunAsync("gantry operation ls -q");
        Assert.Equal("No changes.", await lab.RunAsync("gantry apply -f infra.yaml"));
        Assert.Equal("No changes.", await lab.RunAsync("gantry plan -f infra.yaml --prune --detailed-exitcode"));
        Assert.Equal(operations, await lab.RunAsync("gantry operation ls -q"));
        await AssertOnlyNodesReachTheVolumeAsync(lab);
        await AssertBackupsGoToS3Async(lab);
        await AssertSwarmTasksReachEachOtherAsync(lab);
        await AssertKubectlSeesTheNodesAsync(lab);
        await AssertDriftIsShownAndRepairedAsync(lab);

        lab.Write("infra.yaml", "manifest: lab");
        Assert.Equal("No changes.", await lab.RunAsync("gantry apply -f infra.yaml"));
        await lab.RunAsync("gantry apply -f infra.yaml --prune --yes");

        IReadOnlyList<string> after = [];
        await Eventually.HoldsAsync(
            async _ => (after = await DescribeHostsAsync(lab)).SequenceEqual(before),
            Eventually.WaitTimeout,
            () =>
                Task.FromResult(
                    $"Added: {string.Join('\n', after.Except(before))}\nRemoved: {string.Join('\n', before.Except(after))}"
                ),
            Ct
        );
        Assert.Equal(tasks, await lab.RunAsync("gantry ps own -q"));
        Assert.Equal(
            "from m2\n",
            await File.ReadAllTextAsync($"{lab.Cluster.Server.DataDirectory}-shared/media/hello", Ct)
        );
        await lab.RunAsync("docker2 volume inspect store_minio");
    }

    private static void WriteManifest(ProvisioningLab lab)
    {
        lab.Write("web.yaml", "services: {web: {image: 'busybox:1.36', init: true, command: [sleep, 1d]}}");
        lab.Write(
            "infra.yaml",
            $$"""
            manifest: lab
            nodes:
              m3: {labels: {zone: b} }
            volumes:
              media: {node: m1}
            s3:
              store: {node: m2, image: "localhost/lab/minio:1"}
            swarms:
              old: {nodes: [m1, m2, m3]}
            k3s:
              lab:
                nodes: [m2, m1, m3]
                version: v1.34.3+k3s1
                sha256: {{ProvisioningLab.K3sChecksum}}
                source: {{ProvisioningLab.K3sStandIn}}
            stacks:
              web: {file: web.yaml, depends_on: [s3/store]}
            """
        );
    }

    private static async Task AssertOnlyNodesReachTheVolumeAsync(ProvisioningLab lab)
    {
        lab.Write("hello", "from m2");
        await lab.Machines[1].Network.RunAsync(Ct, "nfs-cp", Path.Combine(lab.Folder, "hello"), Export);
        Assert.Equal("from m2", (await lab.Machines[2].Network.RunAsync(Ct, "nfs-cat", Export)).Trim());

        var fromOutside = Export.Replace("10.128.63.129", lab.Machines[0].Address, StringComparison.Ordinal);
        Assert.NotEqual(
            0,
            (
                await HostTool.TryRunAsync(Ct, [.. lab.Cluster.Lab.Switch.Neighbour.Enter, "nfs-cat", fromOutside])
            ).ExitCode
        );
        foreach (var replica in (await lab.RunAsync("gantry ps own -q")).Split('\n'))
            await lab.FailAsync($"gantry exec {replica} nc -w 5 10.128.63.129 4004 -e true");
    }

    private static async Task AssertBackupsGoToS3Async(ProvisioningLab lab)
    {
        await lab.RunAsync(Guide.ReadBlocks("provisioning.md", "S3 stores", "sh")[1]);
        Assert.Contains("s3://backups/", await lab.RunAsync("gantry backup run"), StringComparison.Ordinal);
        Assert.Contains("Scheduled backups", await lab.FailAsync("gantry s3 rm store --yes"), StringComparison.Ordinal);
        await lab.RunAsync("gantry backup configure --s3 off");
    }

    private static async Task AssertSwarmTasksReachEachOtherAsync(ProvisioningLab lab)
    {
        lab.Write("page", "served in Swarm");
        lab.Write(
            "stack.yaml",
            """
            version: "3.9"
            services:
              server:
                image: localhost/busybox:1
                init: true
                command: [sh, -c, 'cp /page /tmp/$FILE; head -c 3000000 /dev/zero >/tmp/large; exec httpd -f -h /tmp']
                configs: [page]
                deploy: {endpoint_mode: dnsrr, placement: {constraints: [node.role==manager]}}
              client:
                image: localhost/busybox:1
                init: true
                command: [sleep, 1d]
                deploy: {mode: global, endpoint_mode: dnsrr}
            configs: {page: {file: ./page}}
            """
        );
        await lab.RunAsync("FILE=index.html gantry swarm deploy old demo -f stack.yaml");
        Assert.Contains(
            "demo",
            await lab.RunAsync("gantry events --filter type=resource.stack_deployed"),
            StringComparison.Ordinal
        );

        const string Fetch = "docker3 exec $(docker3 ps -qf name=demo_client) timeout 10 wget -qO-";
        await lab.WaitAsync($"{Fetch} http://server/ | grep 'served in Swarm'");
        Assert.Equal("3000000", await lab.RunAsync($"{Fetch} http://server/large | wc -c"));
    }

    private static async Task AssertKubectlSeesTheNodesAsync(ProvisioningLab lab)
    {
        const string Nodes =
            "/opt/kubernetes/bin/kubectl --kubeconfig kubeconfig get nodes --no-headers | awk '{print $1, $2}' | xargs";
        Assert.Equal(
            "m1 Ready m2 Ready m3 Ready",
            await lab.RunAsync($"gantry k3s kubeconfig lab >kubeconfig; {Nodes}")
        );

        await lab.RunAsync("gantry k3s remove-node lab m3");
        Assert.Equal("m1 Ready m2 Ready", await lab.RunAsync(Nodes));
        await lab.RunAsync("gantry k3s add-node lab m3");
        await lab.WaitAsync($"test \"$({Nodes})\" = 'm1 Ready m2 Ready m3 Ready'");
        await lab.RunAsync("gantry k3s remove-node lab m3");

        // Neither token is in the store as it is.
        await lab.FailAsync(
            $"grep -rlF \"$(cut -d: -f4 {lab.Cluster.Workers[0].DataDirectory}-k3s/lab/server/token)\" {lab.Cluster.Server.DataDirectory}"
        );
        await lab.FailAsync($"grep -rlF \"$(docker swarm join-token -q worker)\" {lab.Cluster.Server.DataDirectory}");
    }

    private static async Task AssertDriftIsShownAndRepairedAsync(ProvisioningLab lab)
    {
        await lab.RunAsync("docker3 swarm leave");
        await lab.WaitAsync("gantry swarm ls | grep 'drifted.*m3: Its engine has left'");

        var plan = (await lab.TryRunAsync("gantry plan -f infra.yaml --detailed-exitcode"))
            .Expect(ExitCode.PlanHasChanges)
            .Output;
        Assert.Equal(["~ swarm/old", "~ k3s/lab"], plan.Trim().Split('\n').Select(line => line.Split(':')[0]));
        await lab.RunAsync("gantry apply -f infra.yaml");

        Assert.Equal(ResourceItem.Ready, (await lab.GetResourceAsync("swarm ls", "old")).State);
        Assert.Equal("Ready Ready Ready", await lab.RunAsync("docker node ls --format '{{.Status}}' | xargs"));
    }

    /// <summary>Lists the processes, listeners, interfaces, firewall tables, containers and networks of each host.</summary>
    private static async Task<IReadOnlyList<string>> DescribeHostsAsync(ProvisioningLab lab)
    {
        const string Script = """
            ss -Hlntu | awk '{print $1, $5}'
            ip -o -4 address | awk '{print $2, $4}'
            nft list tables
            docker ps -a --format '{{.Names}}'
            docker network ls --format '{{.Name}}'
            docker info --format '{{.Swarm.LocalNodeState}}'
            """;
        var lines = new List<string>();
        foreach (var machine in lab.Machines)
        {
            var output = await machine.Network.RunAsync(
                Ct,
                "env",
                $"DOCKER_HOST=unix://{machine.Engine.SocketPath}",
                "sh",
                "-c",
                Script
            );
            lines.AddRange(
                output
                    .Split('\n')
                    .Concat(ListPrograms(machine))
                    .Distinct()
                    .Order(StringComparer.Ordinal)
                    .Select(line => $"{machine.Name}: {line}")
            );
        }

        return lines;
    }

    private static IEnumerable<string> ListPrograms(LabMachine machine) =>
        machine
            .Network.Processes.Select(id =>
                File.Exists($"/proc/{id}/comm") ? File.ReadAllText($"/proc/{id}/comm").Trim() : ""
            )
            .Where(name => name is "ganesha.nfsd" or "kubelet" or "kube-apiserver" or "etcd-3.5" or "k3s");
}
