using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Compose;

/// <summary><c>samples/shop</c> with orders moves in from Swarm and from Compose, and back, by the commands of the guides.</summary>
public sealed class ShopImportTests
{
    private const string Orders = "psql -U postgres -Atc 'select count(*), max(id) from orders' shop";

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_shop_moves_in_from_Swarm_and_back_with_every_order()
    {
        await using var lab = await StartAsync(workers: 1);

        // Swarm has left an outdated copy on the manager.
        await lab.RunAsync(
            $$"""
            docker swarm init --advertise-addr {{lab.Machines[0].Address}}
            docker2 swarm join --token $(docker swarm join-token -q worker) {{lab.Machines[0].Address}}
            docker node update --label-add disk=ssd $(docker node ls -qf role=worker)
            docker run --rm -v shop_data:/data localhost/busybox:1 touch /data/outdated
            docker secret create db-password password
            docker stack deploy --resolve-image never -c shop.yaml -c swarm.yaml shop
            """
        );
        await lab.WaitAsync("docker exec $(docker ps -qf name=shop_worker) python3 shop.py migrate");
        await lab.WaitAsync("test -z \"$(docker service ls --format '{{.Replicas}}' | grep -v '1/1\\|2/2')\"");
        await OrderAsync(lab, 20);
        await lab.RunAsync("docker exec $(docker ps -qf name=shop_cache) redis-cli set unnamed kept");

        await lab.RunAsync(ReadScript("from-swarm.md", "Import a stack"));

        Assert.Equal(
            "",
            await lab.RunAsync("docker ps -qf label=com.docker.swarm.task; docker2 ps -qf label=com.docker.swarm.task")
        );
        Assert.Equal(
            ("20|20", "kept"),
            (
                await lab.RunAsync($"gantry exec -u postgres shop_db {Orders}"),
                await lab.RunAsync("gantry exec shop_cache redis-cli get unnamed")
            )
        );
        await OrderAsync(lab, 5);
        await lab.RunAsync("gantry exec shop_cache redis-cli set unnamed changed");
        await lab.RunAsync("cd imported/shop; gantry plan --detailed-exitcode");

        await lab.RunAsync(ReadScript("from-swarm.md", "Hand it back"));

        await OrderAsync(lab, 5);
        Assert.Equal("30|30", await lab.RunAsync($"docker2 exec -u postgres $(docker2 ps -qf name=shop_db) {Orders}"));
        Assert.Equal(
            "changed",
            await lab.RunAsync("docker exec $(docker ps -qf name=shop_cache) redis-cli get unnamed")
        );

        await lab.RunAsync("rm -r imported; gantry import swarm shop --node m1 --yes");
        await lab.RunAsync(ReadScript("from-swarm.md", "Remove the old definitions"));
        await OrderAsync(lab, 5);
        Assert.Equal("35|35", await lab.RunAsync($"gantry exec -u postgres shop_db {Orders}"));
        await lab.FailAsync("gantry import swarm shop --node m1 --undo --yes");
        await OrderAsync(lab, 1);
    }

    [Fact]
    public async Task The_shop_moves_in_from_Compose_and_back_with_every_order()
    {
        await ProvisioningLab.SkipUnlessInstalledAsync("docker-compose-5.5.1");
        await using var lab = await StartAsync(workers: 0);
        const string Compose = "docker-compose-5.5.1 -p shop -f shop.yaml -f local.yaml";
        await lab.RunAsync(
            $"{Compose} up -d --wait; {Compose} exec app python3 shop.py migrate; {Compose} exec cache redis-cli set unnamed kept"
        );
        await OrderAsync(lab, 20);

        await lab.RunAsync(ReadScript("from-compose.md", "Import a running project"));

        Assert.Equal("", await lab.RunAsync("docker ps -qf label=com.docker.compose.service"));
        Assert.Equal(
            ("20|20", "kept"),
            (
                await lab.RunAsync($"gantry exec -u postgres shop_db {Orders}"),
                await lab.RunAsync("gantry exec shop_cache redis-cli get unnamed")
            )
        );
        Assert.Equal("no", await lab.RunAsync("docker inspect -f '{{.HostConfig.RestartPolicy.Name}}' shop-db-1"));
        await OrderAsync(lab, 5);
        await lab.RunAsync("gantry exec shop_cache redis-cli set unnamed changed");

        await lab.RunAsync("gantry import compose shop --node m1 --undo --yes");

        await OrderAsync(lab, 5);
        Assert.Equal(
            ("30|30", "changed"),
            (
                await lab.RunAsync($"{Compose} exec -u postgres db {Orders}"),
                await lab.RunAsync($"{Compose} exec cache redis-cli get unnamed")
            )
        );
        Assert.Equal("always", await lab.RunAsync("docker inspect -f '{{.HostConfig.RestartPolicy.Name}}' shop-db-1"));
    }

    private static string ReadScript(string guide, string heading) =>
        $"gantry() {{ if [ $1 = import ]; then \"$0\" \"$@\" --yes; else \"$0\" \"$@\"; fi; }}\n{Guide.ReadScript(guide, heading).Replace("--node one", "--node m1", StringComparison.Ordinal)}";

    private static async Task OrderAsync(ProvisioningLab lab, int count)
    {
        await lab.WaitAsync("curl -fsm 5 http://127.0.0.1:8080/");
        await lab.RunAsync($"for _ in $(seq {count}); do curl -fsSm 20 -X POST http://127.0.0.1:8080/orders; done");
    }

    // The sample in the syntax that Swarm accepts, and with Redis in the unnamed volume of its image.
    private static async Task<ProvisioningLab> StartAsync(int workers)
    {
        var lab = await ProvisioningLab.StartAsync(workers);
        try
        {
            await ShopImages.LoadAsync(ShopImages.All, lab.Machines, Ct);
            await lab.RunAsync(
                $"""
                for engine in {string.Join(' ', lab.Machines.Select(m => $"docker{m.Number}"))}; do
                  for image in {string.Join(' ', ShopImages.All)}; do $engine tag $image localhost/$image; done
                done
                cp {ProvisioningLab.GetPath("../../../samples/shop/nginx.conf")} {ProvisioningLab.GetPath(
                    "Shop"
                )}/*.yaml .
                openssl rand -hex 16 >password
                """
            );
            return lab;
        }
        catch
        {
            await lab.DisposeAsync();
            throw;
        }
    }
}
