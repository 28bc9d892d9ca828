using Gantry.Model.Api;
using Gantry.SystemTests.Labs;
using Gantry.Testing;

namespace Gantry.SystemTests.LongRuns;

/// <summary>Each fault ends in a clear error on the resource, and in nothing that a retry or a removal cannot finish.</summary>
[Trait(Tier.Name, Tier.Faults)]
public sealed class ProvisioningFaultTests
{
    private const string LastOperation = "$(gantry operation ls -q --filter state=failed | tail -n 1)";

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_shared_volume_stays_in_its_folder_needs_its_port_and_never_starts_empty_by_itself()
    {
        await using var lab = await ProvisioningLab.StartAsync(workers: 0);
        var folder = $"{lab.Cluster.Server.DataDirectory}-shared/media";
        const string File = "'nfs://10.128.63.129/media/kept?version=4&nfsport=4004'";

        await lab.FailAsync($"gantry volume create outside --shared --node m1 --folder {lab.Folder}");
        Assert.Contains(
            "--shared-dir",
            (await lab.GetResourceAsync("volume ls --shared", "outside")).Problem,
            StringComparison.Ordinal
        );
        await lab.RunAsync($"touch mine; gantry volume rm outside --delete-data --yes; test -e mine");

        using (var listener = lab.Machines[0].Network.Start("busybox", "httpd", "-f", "-p", "4004"))
        {
            await lab.WaitAsync("ss -lnt | grep :4004");
            Assert.Contains(
                "4004/tcp is in use",
                await lab.FailAsync("gantry volume create media --shared --node m1"),
                StringComparison.Ordinal
            );
            listener.Kill();
            await listener.WaitForExitAsync(Ct);
        }

        await lab.RunAsync($"gantry operation retry {LastOperation}; echo data >kept; nfs-cp kept {File}");

        await lab.RunAsync($"kill -9 $(cut -d' ' -f1 {lab.Cluster.Server.DataDirectory}/provisioning/gantry-nfs.pid)");
        await lab.WaitAsync($"nfs-cat {File} | grep data");

        await lab.RunAsync($"mv {folder} {folder}.away");
        await lab.WaitAsync("gantry volume ls --shared | grep drifted");
        Assert.Contains("is missing", await lab.FailAsync("gantry volume repair media"), StringComparison.Ordinal);
        await lab.RunAsync($"mv -T {folder}.away {folder}; gantry volume repair media; nfs-cat {File} | grep data");

        await lab.RunAsync(
            $"gantry volume rm media --yes; gantry volume create media --shared --node m1; nfs-cat {File} | grep data"
        );
        await lab.RunAsync(
            $"gantry volume rm media --delete-data --yes; test ! -e {folder}; test -z \"$(gantry volume ls -q)\""
        );
    }

    [Fact]
    public async Task A_missing_package_is_named_and_a_retry_succeeds_after_it_is_installed()
    {
        await using var lab = await ProvisioningLab.StartAsync(workers: 1);
        var worker = lab.Cluster.Workers[0];
        await lab.RunAsync("mkdir bin; ln -s /usr/bin/* bin; ln -sf /usr/sbin/* bin; mv bin/ganesha.nfsd .");
        await worker.KillAsync(Ct);
        worker.SearchPath = Path.Combine(lab.Folder, "bin");
        worker.StartAgain();

        await lab.FailAsync("gantry volume create media --shared --node m2");

        Assert.Contains(
            "Install the packages nfs-ganesha",
            (await lab.GetResourceAsync("volume ls --shared", "media")).Problem,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "Install the packages nfs-ganesha",
            await lab.RunAsync($"gantry operation inspect {LastOperation}"),
            StringComparison.Ordinal
        );
        await lab.RunAsync($"mv ganesha.nfsd bin; gantry operation retry {LastOperation}");
        Assert.Equal(ResourceItem.Ready, (await lab.GetResourceAsync("volume ls --shared", "media")).State);
        await lab.RunAsync("gantry volume rm media --yes");
    }

    [Fact]
    public async Task Another_Swarm_a_wrong_checksum_a_lost_node_and_a_refusing_worker_leave_nothing_half_made()
    {
        await using var lab = await ProvisioningLab.StartAsync(workers: 1);
        var worker = lab.Cluster.Workers[0];

        var foreign = await lab.RunAsync(
            $"docker2 swarm init --advertise-addr {worker.Machine.Address} >/dev/null; docker2 node ls -q"
        );
        Assert.Contains(
            "m2: Its engine is in another Swarm",
            await lab.FailAsync("gantry swarm create old --nodes m1,m2"),
            StringComparison.Ordinal
        );
        await lab.RunAsync("gantry swarm rm old --yes");
        Assert.Equal(
            (foreign, "inactive"),
            (
                await lab.RunAsync("docker2 node ls -q"),
                await lab.RunAsync("docker info --format '{{.Swarm.LocalNodeState}}'")
            )
        );
        await lab.RunAsync("docker2 swarm leave --force");

        using (var listener = lab.Machines[0].Network.Start("busybox", "httpd", "-f", "-p", "7946"))
        {
            await lab.WaitAsync("ss -lnt | grep :7946");
            Assert.Matches(
                "7946/tcp is in use.*restart Docker",
                await lab.FailAsync("gantry swarm create old --nodes m1")
            );
            listener.Kill();
            await listener.WaitForExitAsync(Ct);
        }

        await lab.RunAsync("gantry swarm rm old --yes");

        await lab.FailAsync(
            $"gantry k3s create lab --nodes m1 --version v1.34.3+k3s1 --sha256 {new string('0', 64)} --source {ProvisioningLab.K3sStandIn}"
        );
        Assert.Contains(
            ProvisioningLab.K3sChecksum,
            (await lab.GetResourceAsync("k3s ls", "lab")).Problem,
            StringComparison.Ordinal
        );
        await lab.RunAsync($"test ! -e {lab.Cluster.Server.DataDirectory}/provisioning/k3s; gantry k3s rm lab --yes");

        // The frozen engine holds the operation in its middle.
        worker.Machine.Engine.Freeze();
        await lab.RunAsync("gantry swarm create old --nodes m1,m2 --detach");
        await lab.WaitAsync("gantry operation ls --filter node=m2 | grep 'JoinSwarm.*Running'");
        await worker.Machine.PowerOffAsync(Ct);
        await lab.WaitAsync("gantry swarm ls | grep 'provisioning.*Waiting for node m2'");
        await worker.Machine.PowerOnAsync(Ct);
        worker.StartAgain();
        await lab.WaitAsync("gantry swarm ls | grep ready");
        Assert.Equal("2", await lab.RunAsync("docker node ls -q | wc -l"));
        await lab.RunAsync("gantry swarm remove-node old m2");
        Assert.Equal("1", await lab.RunAsync("docker node ls -q | wc -l"));
        if (await lab.TryRunAsync("gantry swarm add-node old m2") is { ExitCode: not 0 } refusal)
        {
            // A busy engine can keep its gossip port when it leaves. The advice must then help.
            Assert.Matches("7946/tcp is in use.*restart Docker", refusal.Errors);
            await worker.Machine.KillEngineAsync(Ct);
            await worker.Machine.BootEngineAsync(Ct);
            await lab.RunAsync($"gantry operation retry {LastOperation}");
        }

        Assert.Equal("2", await lab.RunAsync("docker node ls -q | wc -l"));
        await lab.RunAsync("gantry swarm remove-node old m2");

        await worker.KillAsync(Ct);
        worker.StartAgain("--node-operations", "refuse");
        Assert.Contains(
            "--node-operations refuse",
            await lab.FailAsync("gantry swarm add-node old m2"),
            StringComparison.Ordinal
        );
        Assert.Equal(ResourceItem.Failed, (await lab.GetResourceAsync("swarm ls", "old")).State);
        await lab.RunAsync("gantry swarm rm old --yes; test -z \"$(gantry swarm ls -q)\"");
    }

    [Fact]
    public async Task SeaweedFS_needs_its_key_and_keeps_its_objects_when_it_is_removed()
    {
        await ProvisioningLab.SkipUnlessInstalledAsync("weed");
        await using var lab = await ProvisioningLab.StartAsync(workers: 0);
        await ShopImages.LoadAsync(["localhost/lab/weed:1"], lab.Machines, Ct);
        const string Create =
            "gantry s3 create store --node m1 --type seaweedfs --image localhost/lab/weed:1; export $(gantry s3 credentials store)";

        await lab.RunAsync($"{Create}; gantry cluster backup s3://backups/first");
        Assert.Equal(
            "403",
            await lab.RunAsync("curl -so /dev/null -w '%{http_code}' http://127.0.0.1:9000/backups/first")
        );

        await lab.RunAsync("gantry s3 rm store --yes");
        await lab.RunAsync(
            $"{Create}; curl -fs --aws-sigv4 aws:amz:us-east-1:s3 -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' -u $AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY $AWS_ENDPOINT_URL/backups/first -o copy; test -s copy"
        );

        await lab.RunAsync("gantry stack stop store");
        await lab.WaitAsync("gantry s3 ls | grep drifted");
        await lab.RunAsync("gantry s3 repair store; gantry s3 rm store --delete-data --yes");
        Assert.Equal("", await lab.RunAsync("docker volume ls -q"));
    }
}
