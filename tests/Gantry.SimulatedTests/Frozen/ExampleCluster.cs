using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Upgrades;
using Gantry.SimulatedTests.Simulation;
using Gantry.SimulatedTests.Sources;
using Gantry.Testing;
using Gantry.Testing.Engine;
using Gantry.Worker.Docker.Wire;
using Gantry.Worker.Provisioning;

namespace Gantry.SimulatedTests.Frozen;

/// <summary>Gives a manager and a worker an object of each kind, with the commands that a user would run.</summary>
internal static class ExampleCluster
{
    /// <summary>The content of the file <c>order</c> in the volume <c>shop_data</c>.</summary>
    public const string Order = "two apples";

    public const string Secret = "correct horse";
    public const string Page = "<h1>Shop</h1>";
    public const string Password = "a long enough password";
    public const int Port = 8080;

    /// <summary>TCP sends no packet to a broadcast address, so a test that starts the cluster contacts nobody.</summary>
    private const string Nowhere = "255.255.255.255";

    private const string Compose = """
        services:
          web:
            image: app
            environment: {MODE: '${MODE:-test}'}
            ports: ['8080:80']
            secrets: [password]
            configs: [settings]
            volumes: ['./site:/site:ro']
            healthcheck: {test: check, interval: 30s}
            deploy: {replicas: 2, resources: {limits: {cpus: '0.5', memory: 64m}}}
            x-gantry:
              ingress: {host: www.shop.test, port: 80, tls: own}
              image_update: {schedule: '* * * * *'}
          db:
            image: 'sim:runs'
            volumes: ['data:/data', './uploads:/uploads']
            deploy: {placement: {constraints: [node.name==two]}}
            x-gantry: {backup: {schedule: '@yearly'}}
          report:
            image: 'sim:exit-0'
            deploy: {mode: replicated-job}
        volumes: {data: {}}
        secrets: {password: {file: ./password}}
        configs: {settings: {content: 'theme = dark'}}
        """;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    /// <summary>Lets the machines pull the images of the stack <c>shop</c>.</summary>
    public static void AddImages(TestCluster cluster)
    {
        cluster.AddImage("app", _ => VersionedApp.Healthy);

        // An engine knows the digest of a simulated image only once it was told the name.
        cluster.AddImage("sim:runs", _ => new SimulatedImage());
    }

    /// <param name="cluster">Has no machines yet.</param>
    public static async Task FillAsync(TestCluster cluster)
    {
        await cluster.AddMachine().StartAsync();
        await AddUsersAsync(cluster);

        // Events move into an audit archive when they expire.
        for (var days = 0; !cluster["one"].State!.GetAll<AuditArchive>().Any(); days += 8)
        {
            Assert.InRange(days, 0, 48);
            await cluster.SkipAsync(TimeSpan.FromDays(8));
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
        }

        await ImportProjectAsync(cluster);
        await ConfigureAsync(cluster);
        await DeployShopAsync(cluster);
        await BuildFromGitAsync(cluster);
        await cluster.RunAsync("swarm create edge --nodes two --detach");
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(2));
        await AddUpgradeAsync(cluster);
        await cluster.CallAsync(LoginApi.LogIn.Bind(new LoginRequest("ana", Password, Name: "laptop")));
        await cluster.RunAsync("node token create --ttl 365d");
        await cluster.RunAsync("notification silence add shop --for 24h");
    }

    private static async Task AddUsersAsync(TestCluster cluster)
    {
        await cluster.RunAsync("group create developers --role deployer:shop --allow cap_add=NET_ADMIN");
        cluster.Client.Input = Password;
        await cluster.RunAsync("user create ana --role admin --group developers --password-stdin");
        await cluster.RunAsync("key create hook --user ana --poll-only --ttl 730d");
    }

    private static async Task ImportProjectAsync(TestCluster cluster)
    {
        var node = cluster.AddMachine();
        node.Settings = node.Settings with { Provisioning = new ProvisioningSettings(node.Settings.DataDirectory) };
        node.Engine.AddLocalImage("wiki:1", new SimulatedImage());
        var request = new CreateContainerRequest
        {
            Image = "wiki:1",
            Labels = new Dictionary<string, string>
            {
                ["com.docker.compose.project"] = "wiki",
                ["com.docker.compose.service"] = "web",
            },
            HostConfig = new HostConfig { NetworkMode = "none" },
        };
        var container = await node.Engine.Containers.CreateAsync("wiki-web-1", request, platform: null, Ct);
        await node.Engine.Containers.StartAsync(container.Id, Ct);
        await cluster.JoinAsync(node);
        await cluster.RunAsync("import compose wiki --node two --yes");
    }

    private static async Task ConfigureAsync(TestCluster cluster)
    {
        var certificate = TestCertificate.Create("www.shop.test", days: 36500);
        cluster.WriteFile("cert.pem", certificate.Chain);
        cluster.WriteFile("key.pem", certificate.Key);
        cluster.WriteFile("dns.env", "RFC2136_NAMESERVER=192.0.2.53");
        await cluster.RunAsync(
            "cluster update --name example --strategy roundrobin --secrets-on-disk --type-add db=2,8g"
        );
        await cluster.RunAsync("certificate create own --cert cert.pem --key key.pem");
        await cluster.RunAsync("certificate dns add example.test --provider rfc2136 --env-file dns.env");
        await cluster.RunAsync("registry login registry.example.test -u ana --password-stdin");
        await cluster.RunAsync("backup configure --schedule @yearly --keep 5");
        await cluster.RunAsync($"notification add ops http://{Nowhere}/alerts --stack blog");
        await cluster.RunAsync($"audit forward tcp://{Nowhere}");
    }

    private static async Task DeployShopAsync(TestCluster cluster)
    {
        AddImages(cluster);
        cluster.WriteFile("password", Secret);
        cluster.WriteFile("site/index.html", Page);
        cluster.WriteFile("uploads/logo.txt", "logo");
        await cluster.DeployAsync("shop", Compose, "--data-files uploads");
        await cluster.RunAsync("env set -p shop MODE=live --yes");
        await cluster.RunAsync("stack key shop");
        await File.WriteAllTextAsync(cluster["two"].GetVolumePath("shop_data", "order"), Order, Ct);
        await cluster.RunAsync("backup run shop_db");
    }

    private static async Task BuildFromGitAsync(TestCluster cluster)
    {
        await using var git = await GitServer.StartAsync();
        await SimulatedBuilder.AddAsync(cluster, "two");
        await git.CommitAsync(
            "v1",
            [("compose.yaml", SimulatedBuilder.Compose("v1")), ("app/Dockerfile", "FROM scratch")]
        );
        await cluster.RunAsync($"deploy built --yes --git {git.GetUrl()} --ref main");

        // Its server ends here.
        await cluster.RunAsync("source pause built");
    }

    // A simulated node cannot run another binary, so no command could complete an upgrade.
    private static Task AddUpgradeAsync(TestCluster cluster)
    {
        var upgrade = new ClusterUpgrade("0.1.0-dev", new string('a', 64), TimeSpan.FromMinutes(1))
        {
            Backup = "s3://backups/cluster.backup",
            FirstOperation = 1,
            Upgraded = ["one", "two"],
            FinishedAt = cluster.Time.Clock.GetUtcNow(),
        };
        return cluster["one"].DamageStoreAsync(tx => tx.Put(upgrade));
    }
}
