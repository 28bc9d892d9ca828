using System.Globalization;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing.Engine;

namespace Gantry.SimulatedTests.Faults;

/// <summary>
/// The program in the containers of <c>shop_db</c>. It creates a database in an empty folder, converts that of an older version,
/// and exits on that of a newer one.
/// </summary>
internal sealed class SimulatedDatabase
{
    public const string DataPath = "/var/lib/postgresql/data";
    public const string Folder = "/srv/a";
    public const string OtherFolder = "/srv/b";

    private readonly TestCluster _cluster;

    public SimulatedDatabase(TestCluster cluster)
    {
        _cluster = cluster;
        cluster.Stepped += Run;
        foreach (var node in cluster.Nodes)
        {
            Directory.CreateDirectory(node.GetPath(Folder));
            Directory.CreateDirectory(node.GetPath(OtherFolder));
        }
    }

    /// <summary>Whether two servers have ever run on the same files.</summary>
    public bool HadSecondWriter { get; private set; }

    public List<TestContainer> Servers => _cluster.RunningContainers("shop_db");

    /// <summary>Returns where the test finds the files of a server.</summary>
    public static string GetFolder(TestContainer server)
    {
        // The simulated engine mounts nothing.
        if (server.Details.Mounts.Any(mount => mount.Name == "shop_bound"))
            return server.Node.GetPath(Folder);

        var path = server.Resolve(DataPath).TrimEnd('/');
        return path.StartsWith("/srv/", StringComparison.Ordinal) ? server.Node.GetPath(path) : path;
    }

    public static string[] ReadRows(TestContainer server) =>
        $"{GetFolder(server)}/rows" is var path && File.Exists(path) ? File.ReadAllLines(path) : [];

    public static void WriteRows(TestContainer server, IEnumerable<string> rows) =>
        File.WriteAllLines($"{GetFolder(server)}/rows", rows);

    /// <returns>The name of the image.</returns>
    public string AddImage(int version, bool isHealthy)
    {
        var name = isHealthy ? $"postgres:{version}" : $"postgres:{version}-broken";
        var image = new SimulatedImage
        {
            Content = name,
            Volumes = [DataPath],
            HealthyAfter = isHealthy ? TimeSpan.FromSeconds(2) : null,
            UnhealthyAfter = isHealthy ? null : TimeSpan.Zero,
        };
        foreach (var node in _cluster.Nodes)
            node.Engine.AddRemoteImage(name, image);
        return name;
    }

    private static int Parse(string? version) => int.Parse(version!, CultureInfo.InvariantCulture);

    private void Run()
    {
        var servers = Servers;
        HadSecondWriter |= servers.DistinctBy(GetFolder).Count() < servers.Count;
        foreach (var server in servers)
        {
            var file = $"{Directory.CreateDirectory(GetFolder(server))}/PG_VERSION";
            var own = Parse(server.GetVariable("VERSION"));
            var found = File.Exists(file) ? Parse(File.ReadAllText(file)) : 0;
            if (found > own)
                server.Exit(1);
            else if (found < own)
                File.WriteAllText(file, $"{own}");
        }
    }
}
