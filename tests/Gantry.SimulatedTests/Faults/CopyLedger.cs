using System.Globalization;
using Gantry.SimulatedTests.Backups;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Faults;

/// <summary>Writes rows into the volumes of <see cref="Shop"/>, and finds them on the disks and in the repository, without asking Gantry.</summary>
internal sealed class CopyLedger(Shop shop)
{
    private readonly Dictionary<string, string[]> _snapshots = [];

    public static DateTimeOffset GetTime(string row) =>
        DateTimeOffset.Parse(row.Split(' ')[1], CultureInfo.InvariantCulture);

    public static string[] Read(TestNode node, string volume) =>
        node.GetVolumePath(volume, "rows") is var path && File.Exists(path) ? File.ReadAllLines(path) : [];

    /// <summary>Lets the service add a row to each of its volumes.</summary>
    public void Write()
    {
        foreach (var container in shop.Cluster.RunningContainers("shop_db"))
        foreach (var volume in Shop.Volumes)
            File.AppendAllText(
                container.Node.GetVolumePath(volume, "rows"),
                $"{volume} {shop.Cluster.Time.Clock.GetUtcNow():O}\n"
            );
    }

    public async Task<List<Copy>> ListCopiesAsync(IEnumerable<TestNode> nodes)
    {
        List<Copy> copies =
        [
            .. from node in nodes
            where Directory.Exists(node.Engine.VolumesFolder)
            from volume in Shop.ListVolumes(node)
            select new Copy(volume, node, Read(node, volume)),
        ];
        var hasRepository = Directory.Exists($"{shop.Cluster["one"].Settings.DataDirectory}/backups/restic");
        foreach (
            var id in (hasRepository ? Directory.GetFiles($"{shop.Repository}/snapshots") : []).Select(path =>
                Path.GetFileName(path)
            )
        )
        {
            if (!_snapshots.TryGetValue(id, out var rows))
            {
                var dump = await (await shop.OpenRepositoryAsync()).RunAsync("dump", "--no-lock", id, "/_data/rows");
                _snapshots[id] = rows = dump.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
            }

            copies.Add(new Copy(id, Node: null, rows));
        }

        return copies;
    }

    /// <param name="Node">Null for a snapshot.</param>
    internal sealed record Copy(string Name, TestNode? Node, string[] Rows);
}
