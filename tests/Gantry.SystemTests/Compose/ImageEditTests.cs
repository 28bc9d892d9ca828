using System.Security.Cryptography;
using Gantry.SystemTests.Labs;
using Gantry.SystemTests.Testing;

namespace Gantry.SystemTests.Compose;

/// <summary>A laptop and two servers, with both image stores. An application is edited, and nobody has a registry.</summary>
public sealed class ImageEditTests
{
    private const int LayerBytes = 6_000_000;

    /// <summary>Heartbeats, the deploy's own requests, and what was edited.</summary>
    private const int MaxEditBytes = LayerBytes / 10;

    private const string Compose = """
        x-app: &app
          command: sleep infinity
          stop_signal: SIGKILL
          deploy: {mode: global, update_config: {monitor: 1ms}}
        services:
          built: {<<: *app, build: built}
          laptop: {<<: *app, image: localhost/laptop}
          server: {<<: *app, image: localhost/server}
        """;

    private static readonly string[] Services = ["built", "laptop", "server"];

    private static bool IsLong => Environment.GetEnvironmentVariable("GANTRY_LONG") == "1";

    /// <summary>Of the manager, the worker and the laptop: n for containerd's, o for the classic one.</summary>
    public static TheoryData<string> Stores =>
        IsLong ? ["nnn", "nno", "non", "noo", "onn", "ono", "oon", "ooo"] : ["non", "ono"];

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [MemberData(nameof(Stores))]
    public async Task Every_edit_arrives_alone_and_survives_a_prune_and_the_loss_of_both_servers(string stores)
    {
        await using var cluster = await LabCluster.StartAsync(
            workers: 1,
            Ct,
            spares: 2,
            containerdStores: [.. stores.Select(store => store == 'n'), stores[1] == 'n']
        );
        await cluster.AllowLateHeartbeatsAsync(Ct);
        var project = new Project(cluster);
        await project.CreateAsync();
        var edits = IsLong ? 10 : 2;

        for (var edit = 1; edit <= edits; edit++)
        {
            var before = await project.CountReceivedAsync();
            await project.EditAsync(edit);
            await project.ExpectAsync(edit);
            Assert.InRange(await project.CountReceivedAsync() - before, 1, MaxEditBytes);
        }

        await ExpectLastBuildToWinAsync(project, edits);
        Assert.Contains("already up to date", await project.UpAsync(), StringComparison.Ordinal);
        foreach (var server in project.Servers)
            await server.Engine.RunDockerAsync(Ct, "image", "prune", "--force");

        // A stack keeps ten revisions, and the first one has no edit.
        var earlier = edits - 2;
        await project.RunAsync($"gantry rollback {earlier + 1} --yes");
        await project.ExpectAsync(earlier);

        await LoseServersAndRestoreAsync(cluster, project, earlier);
    }

    [Fact]
    public async Task A_bundle_has_the_code_in_its_folder_and_a_later_edit_is_deployed()
    {
        await using var cluster = await LabCluster.StartAsync(workers: 1, Ct, spares: 1);
        var project = new Project(cluster);
        await project.CreateAsync();

        await project.WritePageAsync("built", 1);
        await project.BuildAsync(project.Laptop, "server");
        await project.RunAsync("gantry bundle create shop.bundle; gantry bundle load shop.bundle --yes");
        Assert.Contains("built 1", await ReadPagesAsync(project.Servers.First()));

        await project.WritePageAsync("built", 2);
        await project.UpAsync();
        Assert.Contains("built 2", await ReadPagesAsync(project.Servers.First()));
    }

    // The laptop's second build comes from its cache, so that image is the older one.
    private static async Task ExpectLastBuildToWinAsync(Project project, int edit)
    {
        var server = project.Servers.First();
        await project.WritePageAsync("laptop", edit + 1);
        await project.BuildOnServerAsync(server, "laptop");
        await project.UpAsync();
        Assert.Contains($"laptop {edit + 1}", await ReadPagesAsync(server));

        await project.WritePageAsync("laptop", edit);
        await project.BuildAsync(project.Laptop, "laptop");
        await project.UpAsync();
        await project.ExpectAsync(edit);
    }

    private static async Task LoseServersAndRestoreAsync(LabCluster cluster, Project project, int edit)
    {
        using var s3 = await S3Server.StartAsync(Ct, machine: project.Laptop);
        var key = s3.GetFile("recovery.key");
        await project.RunAsync(
            $"""
            export {string.Join(' ', s3.Variables.Select(variable => $"{variable.Key}={variable.Value}"))}
            gantry backup configure --s3 s3://backups/gantry --schedule off
            gantry backup run
            gantry backup key > {key}
            """
        );
        foreach (var server in project.Servers)
            await server.PowerOffAsync(Ct);

        var spare = cluster.Lab.Machines[3];
        var place = LabCluster.CreateServerPlace(spare) with
        {
            Variables = s3.Variables,
            Arguments = ["--restore", "s3://backups/gantry", "--recovery-key-file", key],
        };
        await using var restored = await ServerProcess.StartAsync(place, Ct);
        await restored.RunScriptAsync("gantry cluster confirm-restore --force --yes", Ct);
        await Eventually.HoldsAsync(
            _ => Task.FromResult(spare.Engine.Running().Count == Services.Length),
            Eventually.StartTimeout,
            () => Task.FromResult($"all services run again\n{restored.Log}"),
            Ct
        );
        Assert.Equal(Services.Select(service => $"{service} {edit}"), await ReadPagesAsync(spare));
    }

    private static async Task<IEnumerable<string>> ReadPagesAsync(LabMachine machine)
    {
        var pages = machine
            .Engine.Running()
            .Select(container => machine.Engine.RunDockerAsync(Ct, "exec", container.Id, "cat", "/app/page"));
        return (await Task.WhenAll(pages)).Order(StringComparer.Ordinal);
    }

    private sealed class Project(LabCluster cluster)
    {
        private string _token = "";

        public IEnumerable<LabMachine> Servers => cluster.Lab.Machines.Take(2);

        public LabMachine Laptop => cluster.Lab.Machines[2];

        public async Task CreateAsync()
        {
            foreach (var service in Services)
            {
                var folder = Directory.CreateDirectory(Path.Combine(cluster.ClientFolder, service)).FullName;
                await File.WriteAllTextAsync(
                    Path.Combine(folder, "Dockerfile"),
                    "FROM busybox:1.36\nCOPY . /app\n",
                    Ct
                );
                await File.WriteAllBytesAsync(
                    Path.Combine(folder, "vendor"),
                    RandomNumberGenerator.GetBytes(LayerBytes),
                    Ct
                );
            }

            await File.WriteAllTextAsync(
                Path.Combine(cluster.ClientFolder, "compose.yaml"),
                $"name: shop\n{Compose}",
                Ct
            );
            _token = (await cluster.RunGantryAsync(Ct, "token", "create", "laptop", "--role", "admin"))
                .ExpectSuccess()
                .Output.Trim();
            await EditAsync(0);
            await ExpectAsync(0);
        }

        public async Task EditAsync(int edit)
        {
            foreach (var service in Services)
                await WritePageAsync(service, edit);
            await BuildAsync(Laptop, "laptop");
            await BuildOnServerAsync(cluster.Lab.Machines[edit % 2], "server");
            await UpAsync();
        }

        public Task WritePageAsync(string service, int edit) =>
            File.WriteAllTextAsync(Path.Combine(cluster.ClientFolder, service, "page"), $"{service} {edit}", Ct);

        public async Task BuildOnServerAsync(LabMachine server, string service)
        {
            await BuildAsync(server, service);

            // A node reports its images a moment after a build.
            var built = (await server.Engine.Engine.Images.InspectAsync($"localhost/{service}", Ct)).ComputeContentId();
            await Eventually.HoldsAsync(
                async _ =>
                    (await cluster.RunGantryAsync(Ct, "image", "ls")).Output.Contains(built, StringComparison.Ordinal),
                Eventually.WaitTimeout,
                () => RunAsync("gantry image ls"),
                Ct
            );
        }

        public Task<string> UpAsync() => RunAsync("gantry up --yes");

        public async Task ExpectAsync(int edit)
        {
            foreach (var server in Servers)
                Assert.Equal(Services.Select(service => $"{service} {edit}"), await ReadPagesAsync(server));
        }

        /// <summary>Returns the bytes that the network cards of both servers have received.</summary>
        public async Task<long> CountReceivedAsync() =>
            (await Task.WhenAll(Servers.Select(server => server.CountBytesAsync(isSent: false, Ct)))).Sum();

        public async Task<string> RunAsync(string script)
        {
            var command = new GantryCommand(cluster.ClientFolder)
            {
                Network = Laptop.Network,
                ["DOCKER_HOST"] = $"unix://{Laptop.Engine.SocketPath}",
                ["GANTRY_TOKEN"] = _token,
            };
            return (await command.RunScriptAsync(script, Ct)).ExpectSuccess().Output;
        }

        public Task<string> BuildAsync(LabMachine machine, string service) =>
            machine.Engine.RunDockerAsync(
                Ct,
                "build",
                "-q",
                "-t",
                $"localhost/{service}",
                Path.Combine(cluster.ClientFolder, service)
            );
    }
}
