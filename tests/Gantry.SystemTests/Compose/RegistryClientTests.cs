using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;
using Gantry.Worker.Docker;

namespace Gantry.SystemTests.Compose;

/// <summary>The cluster's registry and bundles, with docker, skopeo, crane and oras as the clients.</summary>
public sealed class RegistryClientTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_guide_works_and_an_index_of_two_architectures_deploys()
    {
        await SkipWithoutClientsAsync();
        await using var cluster = await ManagerCluster.CreateInLabAsync(size: 2, Ct);
        await cluster.StartAsync();
        var (manager, worker) = (cluster.Nodes[0], cluster.Nodes[1]);
        var engine = manager.Machine.Engine;
        var enter = string.Join(' ', manager.Machine.Network.Enter);
        var setUp = $$"""
            GANTRY_DATA_DIR={{manager.DataDirectory}} MANAGER={{new Uri(manager.Address).Authority}}
            export DOCKER_HOST=unix://{{engine.SocketPath}} SSL_CERT_FILE=$PWD/ca.pem
            sudo() { nsenter --mount={{Path.GetDirectoryName(engine.MountsPath)}}/ns/mnt env -C "$PWD" "$@"; }
            crane() { {{enter}} crane "$@"; }; oras() { {{enter}} oras "$@"; }; skopeo() { {{enter}} skopeo "$@"; }
            build() { printf 'FROM busybox:1.36\nRUN echo %s > /version\nSTOPSIGNAL SIGKILL\nCMD ["sleep", "600"]\n' $2 | docker build -q --network none -t $1 -; }
            """;
        await RunAsync($"sudo mount -t tmpfs none /etc/docker; build web one\n{ReadGuide("Log in to the registry")}");

        await RunAsync(ReadGuide("Push and deploy"));
        Assert.Equal("one", await ReadVersionAsync("shop"));
        await RunAsync(ReadGuide("Free disk space"));
        Assert.Equal("1", await RunAsync("crane ls $MANAGER/shop/web"));

        // With containerd's image store, the first refusal is that of a HEAD request, which has no text.
        var hasContainerdStore = EngineHostSettings.HasContainerdStore(await engine.Engine.GetInfoAsync(Ct));
        Assert.Contains(
            hasContainerdStore ? "403 Forbidden" : "no permission to change the images of blog/web",
            await RunAsync("docker tag web $MANAGER/blog/web; ! docker push $MANAGER/blog/web 2>&1"),
            StringComparison.Ordinal
        );

        // The foreign architecture comes first, and its image would print another version.
        await RunAsync(
            """
            own=$(docker version -f '{{.Server.Arch}}'); other=$([ $own = arm64 ] && echo amd64 || echo arm64)
            build other foreign; docker save other > other.tar; crane push other.tar $MANAGER/shop/web:draft
            crane mutate --set-platform linux/$other -t $MANAGER/shop/web:other $MANAGER/shop/web:draft
            build own two; docker save own > own.tar; skopeo copy -q docker-archive:own.tar docker://$MANAGER/shop/web:own
            crane index append -m $MANAGER/shop/web:other -m $MANAGER/shop/web:own -t $MANAGER/shop/web:2
            skopeo copy -q --all docker://$MANAGER/shop/web:2 oci:layout:2
            oras cp --from-oci-layout layout:2 $MANAGER/shop/copy:2
            crane validate --remote $MANAGER/shop/copy:2
            skopeo delete docker://$MANAGER/shop/web:2
            gantry service update --image $MANAGER/shop/copy:2 shop_web

            echo notes > notes.txt; oras push $MANAGER/shop/notes:1 notes.txt; oras attach --artifact-type text/x-note $MANAGER/shop/copy:2 notes.txt
            oras pull -o pulled $MANAGER/shop/notes:1; cmp notes.txt pulled/notes.txt
            docker rmi -f $MANAGER/shop/web:1 web; docker pull $MANAGER/shop/web:1
            """
        );
        Assert.Equal("two", await ReadVersionAsync("shop"));
        await RunAsync("gantry service rollback shop_web");
        Assert.Equal("one", await ReadVersionAsync("shop"));

        // One image is only in the registry, and the other only in the bundle.
        await RunAsync(
            $"""
            build gantry.internal/shop/web:3 three; gantry image push gantry.internal/shop/web:3; docker rmi gantry.internal/shop/web:3
            build example/side:1 side; sed -i s/web:1/web:3/ compose.yaml
            echo '  side: {"{"}image: example/side:1, deploy: {"{"}placement: {"{"}constraints: [node.role == worker]{"}}}"}' >> compose.yaml
            {Guide.ReadBlocks("images.md", "Deploy without internet", "sh")[0]}
            ! gantry bundle create compose.yaml -p shop || exit 1; grep services compose.yaml
            docker rmi example/side:1; gantry image rm gantry.internal/shop/web:3; rm compose.yaml
            cp shop.bundle damaged; printf damage | dd of=damaged bs=1 seek=5000 conv=notrunc
            head -c 100000 shop.bundle > short
            """
        );
        foreach (var file in (string[])["damaged", "short"])
            (await manager.Admin.RunAsync(Ct, "bundle", "load", file)).Expect(Cli.Output.ExitCode.Validation);
        await RunAsync(Guide.ReadBlocks("images.md", "Deploy without internet", "sh")[1]);
        Assert.Equal("three", await ReadVersionAsync("shop"));
        Assert.Equal("side", await RunAsync("gantry exec shop_side cat /version"));

        Task<string> RunAsync(string script) => cluster.RunAsync(manager, $"{setUp}\n{script}");

        static string ReadGuide(string heading) => Guide.ReadScript("images.md", heading);

        // The worker's engine has built none of the images, and has no login.
        Task<string> ReadVersionAsync(string stack) =>
            RunAsync(
                $"export DOCKER_HOST=unix://{worker.Machine.Engine.SocketPath}; docker exec $(docker ps -q -f name={stack}.web) cat /version"
            );
    }

    [Fact]
    public async Task Images_survive_the_loss_of_the_leader_and_reach_a_manager_that_missed_the_push()
    {
        await SkipWithoutClientsAsync();
        await using var cluster = new ManagerCluster(lab: null, size: 3, Ct);
        await cluster.StartAsync();
        var leader = await cluster.WaitForManagersAsync(cluster.Nodes[0], 3);
        var (follower, absent) = cluster.Nodes.Where(node => node != leader).ToList() is [var a, var b]
            ? (a, b)
            : default;
        var token = await cluster.RunAsync(leader, CreateToken);
        await absent.Process.TerminateAsync(Ct);

        await cluster.RunAsync(follower, $"{LogIn(follower, token)}\n{PushRandomImage(megabytes: 40)}");
        await leader.Process.KillAsync(Ct);
        absent.Start();
        await cluster.WaitForManagersAsync(follower, 2);
        await cluster.RunAsync(absent, $"gantry cluster transfer-leader {absent.Name}");
        await WaitUntilValidAsync(absent);

        await cluster.RunAsync(absent, $"gantry node demote {leader.Name}; gantry node demote {follower.Name}");
        await WaitUntilValidAsync(absent);

        Task WaitUntilValidAsync(ManagerNode node) =>
            cluster.WaitUntilAsync(
                async () =>
                    (
                        await node.Admin.RunScriptAsync(
                            $"{LogIn(node, token)}; crane validate --remote $MANAGER/shop/web:1",
                            Ct
                        )
                    ).ExitCode == 0,
                $"{node.Name} serves the image"
            );
    }

    [Fact]
    public async Task A_push_that_would_fill_the_disk_is_refused_and_the_store_keeps_working()
    {
        await SkipWithoutClientsAsync();
        await using var disk = await SmallDisk.MountAsync(mebibytes: 32, Ct);
        await using var cluster = new ManagerCluster(lab: null, size: 1, Ct);
        var node = cluster.Nodes[0];
        Directory.CreateSymbolicLink(node.DataDirectory, Directory.CreateDirectory($"{disk.Folder}/data").FullName);
        await cluster.FoundAsync();
        var login = LogIn(node, await cluster.RunAsync(node, CreateToken));

        var refused = await node.Admin.RunScriptAsync($"{login}\n{PushRandomImage(megabytes: 40)}", Ct);

        Assert.Contains("registry is full", refused.Errors, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFiles(Path.Combine(node.DataDirectory, "registry", "uploads")));
        await cluster.RunAsync(
            node,
            $"echo v | gantry config create after -; {login}\n{PushRandomImage(megabytes: 4)}"
        );
    }

    private static string CreateToken =>
        "gantry user create ci --role deployer --no-password >&2; gantry token create push --user ci";

    private static string LogIn(ManagerNode node, string token) =>
        $"export MANAGER={new Uri(node.Address).Authority} SSL_CERT_FILE={node.DataDirectory}/keys/ca.pem; crane auth login -u ci -p {token} $MANAGER";

    private static string PushRandomImage(int megabytes) =>
        $"head -c {megabytes}M /dev/urandom > file; tar cf layer.tar file; crane append --oci-empty-base -f layer.tar -t $MANAGER/shop/web:1";

    private static async Task SkipWithoutClientsAsync() =>
        Assert.SkipUnless(
            (await HostTool.TryRunAsync(Ct, "sh", "-c", "crane version && oras version")).ExitCode == 0,
            "crane or oras is missing: `./dev install test` needs micromamba for them."
        );
}
