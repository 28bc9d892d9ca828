using Gantry.Model.Api;
using Gantry.Model.Backups;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing;
using Gantry.Testing.Engine;

namespace Gantry.SimulatedTests.Backups;

/// <summary>A cluster with the service <c>shop_db</c> on its last node. Each of its two volumes has a file <c>order</c>.</summary>
internal sealed class Shop(TestCluster cluster) : IAsyncDisposable
{
    public static readonly string[] Volumes = ["shop_data", "shop_log"];

    public TestCluster Cluster => cluster;

    /// <summary>The node on which the service was deployed.</summary>
    public TestNode Home { get; } = cluster.Nodes[^1];

    /// <summary>What a command in one of its containers does.</summary>
    public Func<string, SimulatedCommandResult> Exec { get; set; } = _ => new(0, "");

    /// <summary>The folder of the stack's repository on the first manager.</summary>
    public string Repository =>
        Directory.GetDirectories($"{cluster["one"].Settings.DataDirectory}/backups/restic").Single() + "/shop";

    /// <param name="extension">The value of <c>x-gantry</c>.</param>
    /// <param name="keys">Further keys of the service, each followed by a comma.</param>
    public static async Task<Shop> StartAsync(
        string extension,
        int nodes = 2,
        string keys = "",
        string? volumesFolder = null
    )
    {
        await Restic.SkipIfMissingAsync();
        var shop = new Shop(await TestCluster.StartAsync(nodes));
        shop.Home.Engine.VolumesFolder = volumesFolder ?? shop.Home.Engine.VolumesFolder;
        shop.Cluster.AddImage("db", _ => new SimulatedImage { Exec = command => shop.Exec(command[0]) });
        foreach (var node in shop.Cluster.Nodes.SkipLast(1))
            await shop.RunAsync($"node cordon {node}");
        await shop.DeployAsync(extension, keys);
        foreach (var node in shop.Cluster.Nodes.SkipLast(1))
            await shop.RunAsync($"node uncordon {node}");
        shop.Write("first");
        return shop;
    }

    public static string[] Read(TestNode node) =>
        [.. Volumes.Select(volume => File.ReadAllText(node.GetVolumePath(volume, "order")))];

    public static List<string> ListVolumes(TestNode node) =>
        [.. Directory.GetDirectories(node.Engine.VolumesFolder!).Select(Path.GetFileName).OfType<string>().Order()];

    /// <inheritdoc cref="StartAsync" path="/param"/>
    public static string Compose(string extension, string keys = "") =>
        $"services:\n  db: {{image: db, {keys} volumes: ['data:/data', 'log:/log'], x-gantry: {extension}}}\nvolumes: {{data: {{}}, log: {{}}}}";

    public Task DeployAsync(string extension, string keys = "") =>
        cluster.DeployAsync("shop", Compose(extension, keys));

    /// <returns>The standard output, or for a failure the error.</returns>
    public async Task<string> RunAsync(string command, int exitCode = 0) =>
        await cluster.RunAsync(command, exitCode) is var result && exitCode == 0 ? result.Out.Trim() : result.Error;

    /// <returns>The ID of the backup, which expires like a scheduled one.</returns>
    public Task<string> BackUpAsync() => RunAsync("backup run shop_db --no-pin");

    public async Task<List<VolumeBackup>> ListBackupsAsync() =>
        [.. (await cluster.ListAsync<BackupFileItem>("backup ls")).Select(item => item.Backup).OfType<VolumeBackup>()];

    public async Task<Restic> OpenRepositoryAsync() => new(Repository, await RunAsync("backup key"));

    public void Write(string order, TestNode? node = null)
    {
        foreach (var volume in Volumes)
            File.WriteAllText((node ?? Home).GetVolumePath(volume, "order"), order);
    }

    public ValueTask DisposeAsync() => cluster.DisposeAsync();
}
